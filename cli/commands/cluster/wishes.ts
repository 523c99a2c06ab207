import { type Ipv4Cidr, parseCidr, parseIpv4 } from '../../../common/pure/net/ipv4.ts';
import { printable } from '../../render/text.ts';
import { usageError } from '../context.ts';
import { parseCount } from '../service/spec/quantities.ts';
import { parseDestination } from '../ssh-port.ts';

export interface WishFlags {
  readonly managers?: string;
  readonly nodeSubnet?: readonly string[];
  readonly advertiseAddr?: readonly string[];
  readonly addressTest?: boolean;
  readonly encrypt?: boolean;
  readonly api?: boolean;
  readonly restore?: string;
}

/** What the flags of `cluster up` say about the cluster. */
export interface Wishes {
  readonly managers: number | undefined;
  readonly subnets: readonly Ipv4Cidr[];
  /** `--advertise-addr`, by destination. */
  readonly addresses: ReadonlyMap<string, number>;
  readonly testsAddresses: boolean;
  /** Undefined leaves the remote API as it is. */
  readonly api: boolean | undefined;
  /** Whether a new cluster is encrypted. Undefined if a backup decides. */
  readonly encrypts: boolean | undefined;
}

/** @throws CliError, a usage error */
export function parseWishes(flags: WishFlags, hosts: readonly string[]): Wishes {
  const managers =
    flags.managers === undefined ? undefined : parseCount('--managers', flags.managers, 99);
  if (managers !== undefined && managers % 2 === 0)
    throw usageError('--managers must be odd: one more manager tolerates no more failures');
  const subnets = (flags.nodeSubnet ?? []).map((text) => {
    const subnet = parseCidr(text);
    if (subnet !== undefined) return subnet;
    throw usageError(
      `--node-subnet "${printable(text)}" is not an IPv4 subnet such as 10.0.0.0/24`,
    );
  });
  if (flags.restore !== undefined && flags.encrypt === false)
    throw usageError(
      '--no-encrypt does not go with --restore, which keeps the setting of the backup',
    );
  return {
    managers,
    subnets,
    api: flags.api,
    addresses: parseAddresses(flags.advertiseAddr ?? [], hosts),
    testsAddresses: flags.addressTest !== false,
    encrypts: flags.restore === undefined ? flags.encrypt !== false : undefined,
  };
}

function parseAddresses(texts: readonly string[], hosts: readonly string[]): Map<string, number> {
  const addresses = new Map<string, number>();
  for (const text of texts) {
    const refusal = (cause: string): Error =>
      usageError(`--advertise-addr "${printable(text)}" ${cause}`);
    const [, name, value = ''] = /^(.+)=(?!0\.|127\.)(.+)$/.exec(text) ?? [];
    const address = parseIpv4(value);
    if (address === undefined)
      throw refusal('is not HOST=ADDRESS with an IPv4 address that other hosts can reach');
    const [host, second] = hosts.filter(
      (one) => one === name || parseDestination(one).host === name,
    );
    if (host === undefined || second !== undefined)
      throw refusal('must name exactly one of the hosts');
    if (addresses.has(host)) throw refusal('is the second address for that host');
    if ([...addresses.values()].includes(address))
      throw refusal('repeats the address of another host');
    addresses.set(host, address);
  }
  return addresses;
}
