// The PROXY protocol, versions 1 and 2: https://www.haproxy.org/download/2.6/doc/proxy-protocol.txt
import { parseIpv4 } from '../../common/pure/ipv4.ts';
import { parseIpv6 } from '../../common/pure/ipv6.ts';
import { encodeUtf8 } from '../../common/pure/utf8.ts';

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
  const [source, destination] = [withoutZone(client.host), withoutZone(server.host)];
  const [from, to] = [wordsOf(source), wordsOf(destination)];
  if (from === undefined || to?.length !== from.length) return undefined;
  const isIpv4 = from.length === 2;
  if (version === 1) {
    const fields = [isIpv4 ? 'TCP4' : 'TCP6', source, destination, client.port, server.port];
    return encodeUtf8(`PROXY ${fields.join(' ')}\r\n`);
  }
  const words = [...from, ...to, client.port, server.port];
  const body = [words.length * 2, ...words].flatMap((word) => [word >> 8, word & 0xff]);
  return Uint8Array.from([...binaryStart, isIpv4 ? tcpOverIpv4 : tcpOverIpv6, ...body]);
}

/** Strips the zone from a link-local IPv6 address such as `fe80::1%eth0`. */
function withoutZone(host: string): string {
  return host.split('%')[0] ?? '';
}

/** Splits an IPv4 or IPv6 address into 16-bit words. */
function wordsOf(host: string): readonly number[] | undefined {
  const ipv4 = parseIpv4(host);
  return ipv4 === undefined ? parseIpv6(host) : [ipv4 >>> 16, ipv4 & 0xffff];
}
