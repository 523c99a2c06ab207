import { AddressRanges } from './address-ranges.ts';

/** Private, shared (RFC 6598), loopback and link-local addresses. */
const local = new AddressRanges([
  '10.0.0.0/8',
  '172.16.0.0/12',
  '192.168.0.0/16',
  '100.64.0.0/10',
  '127.0.0.0/8',
  '169.254.0.0/16',
  'fc00::/7',
  '::1',
  'fe80::/10',
]);

/** True if traffic to the IP address may cross the internet. */
export function isPublicAddress(address: string): boolean {
  return !local.has(address);
}
