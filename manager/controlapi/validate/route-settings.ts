import { isAddressRange } from '../../../common/pure/net/address-ranges.ts';
import { refuseInput } from '../../../common/pure/errors.ts';
import type { RouteSettings } from '../../../proto/gen/specs.ts';
import { dynamicPorts } from '../../allocator/ports.ts';

/** Addresses and ranges in the list of trusted proxies. */
const maxTrustedProxies = 256;
/** All connections that a node takes. */
const maxClientConnections = 50_000;

/**
 * Validates route settings whose default ports are filled in.
 *
 * @throws ShoalError `invalidArgument`
 */
export function checkRouteSettings(settings: RouteSettings): void {
  const { httpPort, httpsPort, clientConnections } = settings;
  checkPort('HTTP', httpPort);
  checkPort('HTTPS', httpsPort);
  if (httpPort === httpsPort) refuseInput(`HTTP and HTTPS cannot both use port ${httpPort}`);
  checkRanges(
    settings.trustedProxies,
    'trusted proxy',
    'trusted proxies',
    ', or service:NAME for a service',
  );
  checkRanges(settings.proxyProtocolFrom, 'PROXY protocol sender', 'PROXY protocol senders');
  if (clientConnections > maxClientConnections)
    refuseInput(
      `invalid client connections ${clientConnections}: must be at most ${maxClientConnections}`,
    );
}

function checkRanges(ranges: readonly string[], one: string, many: string, hint = ''): void {
  if (ranges.length > maxTrustedProxies)
    refuseInput(`at most ${maxTrustedProxies} ${many} are allowed: use CIDR ranges`);
  const bad = ranges.find((range) => !isAddressRange(range));
  if (bad !== undefined)
    refuseInput(
      `invalid ${one} ${JSON.stringify(bad.slice(0, 100))}: must be an IP address or a CIDR range${hint}`,
    );
}

function checkPort(protocol: string, port: number): void {
  const { first, last } = dynamicPorts;
  if (port > 65_535) refuseInput(`invalid ${protocol} port ${port}: must be from 1 to 65535`);
  if (port >= first && port <= last)
    refuseInput(`invalid ${protocol} port ${port}: ${first} to ${last} are assigned to services`);
}
