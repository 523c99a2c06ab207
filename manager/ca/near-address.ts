import { ShoalError } from '../../common/pure/errors.ts';
import { parseIpv4 } from '../../common/pure/net/ipv4.ts';
import { parseIpv6 } from '../../common/pure/net/ipv6.ts';

/**
 * Rejects a loopback or link-local advertised address unless the connection comes from the same
 * kind of address. Otherwise managers would dial themselves, or their host's metadata service,
 * instead of the node.
 *
 * @param address the result of `checkAddress`.
 *
 * @param source the connection's source address; undefined for a call from this process.
 *
 * @throws ShoalError `invalidArgument {field}`
 */
export function checkReach(address: string, source: string | undefined): void {
  const reach = reachOf(address);
  if (reach === 'anywhere' || source === undefined || reachOf(source) === reach) return;
  throw new ShoalError(
    'invalidArgument',
    'the advertised address is a loopback or link-local address: give another one with --advertise-addr',
    { fields: { field: 'AdvertiseAddr' } },
  );
}

function reachOf(address: string): 'host' | 'link' | 'anywhere' {
  const ipv4 = parseIpv4(address);
  if (ipv4 !== undefined) {
    if (ipv4 >>> 24 === 127) return 'host';
    return ipv4 >>> 16 === 0xa9fe ? 'link' : 'anywhere';
  }
  const groups = parseIpv6(address);
  if (groups === undefined) return 'anywhere';
  const [first = 0] = groups;
  if (first >>> 6 === 0xfe80 >>> 6) return 'link';
  return groups.slice(0, -1).every((group) => group === 0) ? 'host' : 'anywhere';
}
