import { ShoalError } from '../../../common/pure/errors.ts';
import { parseIpv4 } from '../../../common/pure/ipv4.ts';
import { parseIpv6 } from '../../../common/pure/ipv6.ts';
import type { RouteSettings } from '../../../proto/gen/specs.ts';
import { dynamicPorts } from '../../allocator/ports.ts';

/** Addresses and ranges in the list of trusted proxies. */
const maxTrustedProxies = 256;

/**
 * Validates route settings whose default ports are filled in.
 *
 * @throws ShoalError `invalidArgument`
 */
export function checkRouteSettings({ httpPort, httpsPort, trustedProxies }: RouteSettings): void {
  checkPort('HTTP', httpPort);
  checkPort('HTTPS', httpsPort);
  if (httpPort === httpsPort) refuse(`HTTP and HTTPS cannot both use port ${httpPort}`);
  if (trustedProxies.length > maxTrustedProxies)
    refuse(`at most ${maxTrustedProxies} trusted proxies are allowed: use CIDR ranges`);
  const bad = trustedProxies.find((range) => !isAddressRange(range));
  if (bad !== undefined) {
    refuse(
      `invalid trusted proxy ${JSON.stringify(bad.slice(0, 100))}: must be an IP address or a CIDR range`,
    );
  }
}

function checkPort(protocol: string, port: number): void {
  const { first, last } = dynamicPorts;
  if (port > 65_535) refuse(`invalid ${protocol} port ${port}: must be from 1 to 65535`);
  if (port >= first && port <= last)
    refuse(`invalid ${protocol} port ${port}: ${first} to ${last} are assigned to services`);
}

function isAddressRange(text: string): boolean {
  const [, address = '', prefix = '0'] = /^([^/]+)(?:\/(\d{1,3}))?$/.exec(text) ?? [];
  if (parseIpv4(address) !== undefined) return Number(prefix) <= 32;
  return parseIpv6(address) !== undefined && Number(prefix) <= 128;
}

function refuse(message: string): never {
  throw new ShoalError('invalidArgument', message);
}
