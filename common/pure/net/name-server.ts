import { parseIpv4 } from './ipv4.ts';
import { parseIpv6 } from './ipv6.ts';

/** True for an IPv4 address, or an IPv6 address with an optional zone. Docker 29 cannot decode a name server of any other form. */
export function isNameServer(text: string): boolean {
  return parseIpv4(text) !== undefined || parseIpv6(text.replace(/%\S+$/, '')) !== undefined;
}
