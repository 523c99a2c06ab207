import { createSocket } from 'node:dgram';
import { createConnection, isIPv6 } from 'node:net';
import { headerBytes, type Query } from './query.ts';
import type { Transport } from './response.ts';
import { readMessages, withLength } from './tcp-messages.ts';

interface Upstream {
  /** An IP address. */
  readonly host: string;
  readonly port: number;
  readonly transport: Transport;
}

type Outcome = (response: Buffer | undefined) => void;

/**
 * Sends one query to one upstream server on a socket of its own. Calls `outcome` at most once, after returning: with the response, or with
 * undefined when the socket fails. The caller must call the returned function once, to close the socket.
 */
export function exchange(upstream: Upstream, query: Query, outcome: Outcome): () => void {
  let isOver = false;
  const settle: Outcome = (response) => {
    if (isOver) return;
    isOver = true;
    outcome(response);
  };
  const close = (upstream.transport === 'udp' ? overUdp : overTcp)(upstream, query, settle);
  return () => {
    isOver = true;
    close();
  };
}

function overUdp({ host, port }: Upstream, query: Query, settle: Outcome): () => void {
  const socket = createSocket(isIPv6(host) ? 'udp6' : 'udp4');
  const onError = (error: Error | null): void => {
    if (error !== null) settle(undefined);
  };
  socket.on('error', onError);
  socket.on('message', (response) => {
    if (isResponseTo(query, response)) settle(response);
  });
  socket.on('connect', () => {
    socket.send(query.message, onError);
  });
  socket.connect(port, host);
  return () => {
    socket.removeAllListeners('connect');
    socket.close();
  };
}

function overTcp({ host, port }: Upstream, query: Query, settle: Outcome): () => void {
  const socket = createConnection({ host, port });
  socket.on('error', () => undefined);
  socket.write(withLength(query.message));
  void readMessages(socket)
    .next()
    .then(
      ({ value }) => value,
      () => undefined,
    )
    .then((response) => {
      settle(response !== undefined && isResponseTo(query, response) ? response : undefined);
    });
  return () => {
    socket.destroy();
  };
}

/** Id and question must match. An error response may come without the question. */
function isResponseTo({ message, questionEnd }: Query, response: Buffer): boolean {
  if (response.length < headerBytes || (response.readUInt8(2) & 0x80) === 0) return false;
  if (response.readUInt16BE(0) !== message.readUInt16BE(0)) return false;
  if (response.readUInt16BE(4) === 0) return response.readUInt16BE(6) === 0;
  const question = (bytes: Buffer): string =>
    bytes.toString('latin1', headerBytes, questionEnd).toLowerCase();
  return question(response) === question(message);
}
