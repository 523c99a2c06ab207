import { invalid, ShoalError } from '../../common/pure/errors.ts';
import { defaultManagerPort, nodeAddress } from '../../common/pure/net/node-address.ts';

/**
 * Validates an advertised address and returns its canonical form; an IPv4 address is always in
 * dotted notation.
 *
 * @throws ShoalError `invalidArgument {field}` unless other nodes could connect to it
 */
export function checkAddress(address: string): string {
  const written = nodeAddress(address);
  if (written !== undefined) return written;
  throw new ShoalError(
    'invalidArgument',
    'the advertised address must be an IP address under which other nodes reach this one: give it with --advertise-addr',
    { fields: { field: 'AdvertiseAddr' } },
  );
}

/**
 * Validates a manager's port; 0 means the default.
 *
 * @throws ShoalError `invalidArgument {field}`
 */
export function checkPort(port: number): number {
  if (port === 0) return defaultManagerPort;
  if (port < 65_535) return port;
  throw new ShoalError(
    'invalidArgument',
    'the port of a manager must be below 65535: consensus listens on the next one',
    { fields: { field: 'ListenAddr' } },
  );
}

/** Formats `host:port`, with an IPv6 address in brackets. */
export function hostPort(host: string, port: number): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

/** @throws ShoalError `invalidArgument` if a node of a rehearsal has an address of the original cluster */
export function refuseOriginalAddress(
  original: readonly string[] | undefined,
  own: readonly (string | undefined)[],
): void {
  const taken = original?.find((address) => own.includes(address));
  if (taken === undefined) return;
  throw invalid(
    `${taken} is the address of a node of the original cluster, so a rehearsal cannot use it: take a machine with another address`,
  );
}
