// Fills the Raft port with unauthenticated connections over loopback.
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { expect, test } from 'vitest';
import { PeerAcceptor } from '../../../manager/consensus/transport/peer-acceptor.ts';
import {
  maxPeerConnections,
  maxPeerConnectionsPerAddress,
} from '../../../manager/consensus/transport/peer-acceptor.ts';

const port = 24_779;
const member = '127.77.0.1';

test('strangers who take all the room keep no member out', async () => {
  const accepted: string[] = [];
  const refusals: string[] = [];
  await using acceptor = new PeerAcceptor({
    accepted: ({ remoteAddress = '' }) => accepted.push(remoteAddress),
    refused: (reason) => refusals.push(reason),
    isOfMember: (address) => address === member,
  });
  await acceptor.listen({ host: '127.77.0.9', port });
  const sockets: Socket[] = [];
  const connectFrom = async (localAddress: string): Promise<Socket> => {
    const socket = connect({ host: '127.77.0.9', port, localAddress });
    sockets.push(socket.on('error', () => undefined));
    await once(socket, 'connect');
    return socket;
  };
  for (let count = 0; count < maxPeerConnections; count += 1)
    await connectFrom(`127.77.1.${String(1 + Math.floor(count / maxPeerConnectionsPerAddress))}`);
  await once(await connectFrom('127.77.1.200'), 'close');
  expect(refusals).toEqual(['total']);
  await connectFrom(member);
  await expect.poll(() => accepted).toContain(member);
  for (const socket of sockets) socket.destroy();
});
