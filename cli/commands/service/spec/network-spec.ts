import { parseCidr, parseIpv4, subnetContains } from '../../../../common/pure/net/ipv4.ts';
import { usageError } from '../../context.ts';
import { type Draft, draft } from './template.ts';
import { parsePairs } from './shell-words.ts';

/** The unparsed flags of `network create`. */
export interface NetworkFlags {
  readonly driver: string;
  readonly scope?: string;
  readonly subnet?: readonly string[];
  readonly gateway?: readonly string[];
  readonly label?: readonly string[];
  readonly opt?: readonly string[];
  readonly internal?: boolean;
  readonly attachable?: boolean;
  readonly ingress?: boolean;
}

/**
 * Builds the body of `POST /networks/create`.
 * @throws CliError with the exit code for usage, naming the flag.
 */
export function buildNetworkSpec(name: string, flags: NetworkFlags): Draft {
  return draft({
    Name: name,
    // Engines before API 1.44 would otherwise create a second local network with the same name.
    CheckDuplicate: true,
    Driver: flags.driver,
    Scope: flags.scope,
    IPAM: { Driver: 'default', Config: buildSubnets(flags) },
    Internal: flags.internal === true,
    Attachable: flags.attachable === true,
    Ingress: flags.ingress === true,
    Options: parsePairs('--opt', flags.opt ?? []),
    Labels: parsePairs('--label', flags.label ?? []),
  });
}

/** Pairs each gateway with the subnet that contains it. */
function buildSubnets({ subnet = [], gateway = [] }: NetworkFlags): readonly Draft[] {
  const unused = new Set(gateway);
  const configs = subnet.map((Subnet) => {
    const cidr = parseCidr(Subnet);
    if (cidr === undefined) {
      throw usageError(`--subnet "${Subnet}" is not an IPv4 subnet; give one such as 10.20.0.0/24`);
    }
    const [Gateway, second] = [...unused].filter((text) =>
      subnetContains(cidr, parseGateway(text)),
    );
    if (second !== undefined) throw usageError(`--subnet ${Subnet} has more than one --gateway`);
    if (Gateway !== undefined) unused.delete(Gateway);
    return draft({ Subnet, Gateway });
  });
  const [stray] = unused;
  if (stray !== undefined) throw usageError(`--gateway "${stray}" is not inside any --subnet`);
  return configs;
}

function parseGateway(text: string): number {
  const address = parseIpv4(text);
  if (address !== undefined) return address;
  throw usageError(`--gateway "${text}" is not an IPv4 address; give one such as 10.20.0.1`);
}
