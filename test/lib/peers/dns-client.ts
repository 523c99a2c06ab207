import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createConnection } from 'node:net';
import dnsPacket, { type DecodedPacket, type Packet, type RecordType } from 'dns-packet';
import { readMessages, withLength } from '../../../worker/proxy/process/dns/tcp-messages.ts';

/** The address of a DNS server, and the source address for queries to it. */
export interface DnsRoute {
  readonly host: string;
  readonly port: number;
  readonly from: string;
}

/** A loopback address unique to this test process, for a server whose port is fixed. */
export const ownLoopback = `127.${String(100 + (process.pid >> 16))}.${String((process.pid >> 8) & 255)}.${String(process.pid & 255)}`;

export function queryOf(name: string, type: RecordType = 'A', more: Packet = {}): Buffer {
  return dnsPacket.encode({
    id: 4711,
    flags: dnsPacket.RECURSION_DESIRED,
    questions: [{ name, type }],
    ...more,
  });
}

/**
 * Sends DNS messages over UDP and returns the first response.
 * @throws if the port is closed, or after `waitMs` without a response
 */
export async function askUdp(
  route: DnsRoute,
  messages: Buffer | readonly Buffer[],
  waitMs = 10_000,
): Promise<DecodedPacket> {
  await using socket = createSocket('udp4');
  await once(socket.bind(0, route.from), 'listening');
  socket.connect(route.port, route.host);
  await once(socket, 'connect');
  for (const message of [messages].flat()) socket.send(message);
  const [response] = await once(socket, 'message', { signal: AbortSignal.timeout(waitMs) });
  return dnsPacket.decode(response);
}

/** Sends DNS messages on one TCP connection, half-closes it, and returns all responses. */
export async function askTcp(
  { host, port, from }: DnsRoute,
  ...messages: readonly Buffer[]
): Promise<DecodedPacket[]> {
  const socket = createConnection({ host, port, localAddress: from });
  socket.end(Buffer.concat(messages.map((message) => withLength(message))));
  const responses: DecodedPacket[] = [];
  for await (const response of readMessages(socket)) responses.push(dnsPacket.decode(response));
  return responses;
}

/** The record data of each answer in a DNS response. */
export function dataOf(response: DecodedPacket | undefined): unknown[] {
  return (response?.answers ?? []).map((answer) => ('data' in answer ? answer.data : undefined));
}
