import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { messageOf, ShoalError } from '../../../common/pure/errors.ts';
import type { BindUdp } from '../datagrams.ts';

export const bindUdp: BindUdp = async (local, receive) => {
  const socket = createSocket('udp4', (bytes, from) => {
    receive(from, bytes);
  });
  // A send error counts as a lost datagram.
  socket.on('error', () => undefined);
  try {
    const bound = once(socket, 'listening');
    socket.bind(local.port, local.address);
    await bound;
  } catch (cause) {
    socket.close();
    const message = `cannot listen on port ${local.port}/udp: ${messageOf(cause)}`;
    throw new ShoalError('unavailable', message, { cause });
  }
  return {
    send: ({ address, port }, bytes) => {
      socket.send(bytes, port, address);
    },
    [Symbol.dispose]: () => {
      socket.close();
    },
  };
};
