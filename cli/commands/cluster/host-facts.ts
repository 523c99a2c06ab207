import {
  hostPackages,
  readVersions,
  versionsScript,
} from '../../../common/pure/host/host-programs.ts';
import { type Ipv4Cidr, parseCidr } from '../../../common/pure/net/ipv4.ts';
import { printable } from '../../render/text.ts';
import { CliError } from '../context.ts';
import { lastLine, type Ssh } from '../ssh-port.ts';
import { firewallFactsScript, type HostFirewall, readFirewall } from './firewall.ts';
import { accessFactsScript, readMissingGrant, type SocketGrant } from './socket-access.ts';
import { readTools, toolFunctions } from './tools.ts';

export interface HostAddress extends Ipv4Cidr {
  readonly device: string;
}

/** What `cluster up` learns of a host before it changes any. */
export interface HostFacts {
  readonly destination: string;
  readonly hostname: string;
  /** Equal only for two destinations of one machine. Clones of an image may share a machine id, so this is the boot id. */
  readonly machine: string;
  /** A fresh random word, which marks the packets of the address test. */
  readonly nonce: string;
  readonly hasSystemd: boolean;
  /** The Debian architecture. Empty on a host without apt. */
  readonly architecture: string;
  /** Empty if Shoal is not installed. */
  readonly version: string;
  /** True if dpkg has begun to install Shoal or the engine, and has not finished. */
  readonly isHalfInstalled: boolean;
  /** True if Shoal came from its Debian package. */
  readonly isPackaged: boolean;
  readonly dataRoot: string;
  /** True if the data root belongs to a node of some cluster. */
  readonly hasIdentity: boolean;
  readonly hasEngine: boolean;
  /** True if the engine of the snap `docker` runs, or starts at boot. */
  readonly hasSnapEngine: boolean;
  readonly hasRestic: boolean;
  /** The packages of `tools.ts` that the host needs, and those of them in apt's present lists. */
  readonly lackingTools: readonly string[];
  readonly offeredTools: readonly string[];
  /** By package: the installed version, or else the one that apt offers. */
  readonly versions: ReadonlyMap<string, string>;
  readonly isInDockerSwarm: boolean;
  /** The free space of the fuller of /usr and /var. */
  readonly freeBytes: number;
  /** Without those of containers' networks, and without floating addresses. */
  readonly addresses: readonly HostAddress[];
  readonly firewall: HostFirewall | undefined;
  /** True if another program listens on the remote API's port, or the daemon has its own `--api-addr`. */
  readonly needsApiPort: boolean;
  /** The output of `iptables -S`. */
  readonly iptables: string;
  /** What a user whose sudo wants a password lacks to use a context. */
  readonly grant: SocketGrant | undefined;
}

/** Prints each fact after a line `@NAME`, and changes nothing. */
const factsScript = String.raw`
export LC_ALL=C PATH=$PATH:/usr/local/bin
fact() { printf '\n@%s\n' "$1"; }
fact hostname; uname -n
fact machine; cat /proc/sys/kernel/random/boot_id; readlink /proc/self/ns/net
fact nonce; cat /proc/sys/kernel/random/uuid
fact systemd; ls -d /run/systemd/system
fact architecture; command -v apt-get >/dev/null && dpkg --print-architecture
fact version; shoal --version
fact packages; dpkg-query -W -f '$''{Package} $''{db:Status-Status}\n' shoal docker.io
root=$(sed -n 's/^ *SHOAL_DATA_ROOT=//p' /etc/default/shoal | tail -n 1 | tr -d '\r"'"'")
[ -n "$root" ] || root=/var/lib/shoal
fact root; echo "$root"
fact identity; ls "$root/node/identity.json"
fact engine; command -v dockerd || ls /var/run/docker.sock
fact snap; systemctl is-active snap.docker.dockerd; systemctl is-enabled snap.docker.dockerd
fact restic; command -v restic
${toolFunctions}
fact lacking; lacking
fact offered; installable $(lacking)
fact versions
apt-cache policy ${hostPackages.map(({ name }) => name).join(' ')} | awk '/^[^ ]/ { name = $1; sub(/:$/, "", name) } /Candidate:/ { print name, $2 }'
${versionsScript}
# Asking a stopped engine would start it through docker.socket.
fact swarm
systemctl -q is-active docker && timeout 20 docker -H unix:///var/run/docker.sock info -f '{{.Swarm.LocalNodeState}}' ||
  ls /var/lib/docker/swarm/docker-state.json
fact free; df -Pk /usr /var | awk 'NR > 1 { print $4 }'
fact addresses; ip -o -4 addr show up scope global
${firewallFactsScript}
fact iptables; iptables -w 5 -S
${accessFactsScript}
fact end`;

const containerDevice =
  /^(?:docker|br-[\da-f]{12}$|shb-|shvx|shwg-|veth|virbr|lx[cd]br|cni|podman)/;

/** @throws CliError whose message starts with the destination */
export async function inspectHost(
  ssh: Ssh,
  destination: string,
  signal: AbortSignal,
): Promise<HostFacts> {
  const { stdout, stderr } = await ssh.run(destination, { script: factsScript }, signal);
  const sections = stdout.split('\n@').map((section) => {
    const [name = '', ...lines] = section.split('\n');
    return [name, lines.join('\n').trim()] as const;
  });
  const facts = new Map(sections);
  if (!facts.has('end'))
    throw new CliError(`${printable(destination)}: cannot inspect it: ${lastLine(stderr)}`);
  const fact = (name: string): string => facts.get(name) ?? '';
  return {
    destination,
    hostname: fact('hostname'),
    machine: fact('machine'),
    nonce: /^[\w-]*/.exec(fact('nonce'))?.[0] ?? '',
    needsApiPort: fact('apiusers') !== '',
    hasSystemd: fact('systemd') !== '',
    architecture: fact('architecture'),
    version: /^shoal (\S+)/.exec(fact('version'))?.[1] ?? '',
    isHalfInstalled: /half-|unpacked/.test(fact('packages')),
    isPackaged: /^shoal (?!not-installed|config-files)/m.test(fact('packages')),
    dataRoot: fact('root'),
    hasIdentity: fact('identity') !== '',
    hasEngine: fact('engine') !== '' && !/^docker.io (?:half-|unpacked)/m.test(fact('packages')),
    hasSnapEngine: /^(?:active|enabled)$/m.test(fact('snap')),
    hasRestic: fact('restic') !== '',
    lackingTools: readTools(fact('lacking')),
    offeredTools: readTools(fact('offered')),
    versions: readVersions(fact('versions')),
    isInDockerSwarm: /^(?:active|pending|locked|\/)/m.test(fact('swarm')),
    freeBytes: 1024 * Math.min(...fact('free').split('\n').map(Number)),
    addresses: readAddresses(fact('addresses')),
    firewall: readFirewall(fact),
    iptables: fact('iptables'),
    grant: ssh.needsPassword(destination) ? readMissingGrant(fact) : undefined,
  };
}

function readAddresses(text: string): readonly HostAddress[] {
  return [...text.matchAll(/^\d+: (\S+)\s+inet ([\d.]+)(\/\d+)?(.*:shoal\b)?/gm)].flatMap(
    ([, device = '', address = '', prefix = '/32', floatingLabel]) => {
      const cidr = parseCidr(address + prefix);
      return cidr === undefined || floatingLabel !== undefined || containerDevice.test(device)
        ? []
        : [{ ...cidr, device }];
    },
  );
}

/** The device that has a node's address. Behind NAT none has it, and the first one counts. */
export function deviceOf({ addresses }: HostFacts, address: number | undefined): string {
  return (addresses.find((each) => each.address === address) ?? addresses[0])?.device ?? '';
}
