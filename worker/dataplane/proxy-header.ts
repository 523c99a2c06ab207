// The PROXY protocol, versions 1 and 2: https://www.haproxy.org/download/2.6/doc/proxy-protocol.txt
import { isIpAddress, wordsOf } from '../../common/pure/net/address-ranges.ts';

interface TcpEnd {
  /** An IP address. An IPv4-mapped one is given as IPv4. */
  readonly host: string;
  readonly port: number;
}

/** The signature of version 2, then the version and the command PROXY. */
const binaryStart = [0x0d, 0x0a, 0x0d, 0x0a, 0x00, 0x0d, 0x0a, 0x51, 0x55, 0x49, 0x54, 0x0a, 0x21];
const tcpOverIpv4 = 0x11;
const tcpOverIpv6 = 0x21;

/**
 * Builds the PROXY protocol header, which gives a task the client's address and the address that it
 * connected to. Returns undefined unless both are IP addresses of the same family.
 */
export function proxyHeader(
  version: number,
  { client, server }: { readonly client: TcpEnd; readonly server: TcpEnd },
): Uint8Array | undefined {
  const source = withoutZone(client.host);
  const destination = withoutZone(server.host);
  const from = wordsOf(source);
  const to = wordsOf(destination);
  if (from === undefined || to?.length !== from.length) return undefined;
  const isIpv4 = from.length === 2;
  if (version === 1) {
    const fields = [isIpv4 ? 'TCP4' : 'TCP6', source, destination, client.port, server.port];
    return new TextEncoder().encode(`PROXY ${fields.join(' ')}\r\n`);
  }
  const words = [...from, ...to, client.port, server.port];
  const body = [words.length * 2, ...words].flatMap((word) => [word >> 8, word & 0xff]);
  return Uint8Array.from([...binaryStart, isIpv4 ? tcpOverIpv4 : tcpOverIpv6, ...body]);
}

/** A header that a load balancer has sent. */
interface ReceivedHeader {
  readonly length: number;
  /** The client's address. Undefined for a connection of the load balancer itself, such as a health check. */
  readonly address: string | undefined;
}

type HeaderResult = ReceivedHeader | 'incomplete' | 'invalid';

const textStart = [...new TextEncoder().encode('PROXY ')];
const textBytesMax = 107;
const textLine = /^PROXY (?:UNKNOWN.*|TCP[46] (\S+) \S+ \d{1,5} \d{1,5})\r\n$/;
const signature = binaryStart.slice(0, -1);
const binaryFixedBytes = 16;
/** The protocol allows 64 KiB, but the extensions of real load balancers take a few hundred bytes. */
const binaryBytesMax = 4096;
const localCommand = 0x20;

/** Reads a header of either version from the first bytes of a connection. */
export function readProxyHeader(bytes: Uint8Array): HeaderResult {
  const begins = (start: readonly number[]): boolean =>
    start.every((byte, index) => (bytes[index] ?? byte) === byte);
  if (begins(signature)) return readBinary(bytes);
  if (!begins(textStart)) return 'invalid';
  const length = bytes.subarray(0, textBytesMax).indexOf(0x0a) + 1;
  if (length === 0) return bytes.length < textBytesMax ? 'incomplete' : 'invalid';
  const parts = textLine.exec(String.fromCharCode(...bytes.subarray(0, length)));
  const address = parts?.[1];
  if (parts === null || (address !== undefined && !isIpAddress(address))) return 'invalid';
  return { length, address };
}

function readBinary(bytes: Uint8Array): HeaderResult {
  if (bytes.length < binaryFixedBytes) return 'incomplete';
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const [command, family] = bytes.subarray(signature.length);
  const length = binaryFixedBytes + view.getUint16(binaryFixedBytes - 2);
  if (length > binaryBytesMax) return 'invalid';
  if (bytes.length < length) return 'incomplete';
  if (command === localCommand) return { length, address: undefined };
  if (command !== binaryStart.at(-1)) return 'invalid';
  if (family !== tcpOverIpv4 && family !== tcpOverIpv6) return { length, address: undefined };
  const size = family === tcpOverIpv4 ? 4 : 16;
  if (length < binaryFixedBytes + 2 * size + 4) return 'invalid';
  if (size === 4)
    return { length, address: bytes.subarray(binaryFixedBytes, binaryFixedBytes + 4).join('.') };
  const word = (_: unknown, index: number): string =>
    view.getUint16(binaryFixedBytes + 2 * index).toString(16);
  return { length, address: Array.from({ length: 8 }, word).join(':') };
}

/** Strips the zone from a link-local IPv6 address such as `fe80::1%eth0`. */
function withoutZone(host: string): string {
  return host.split('%')[0] ?? '';
}
