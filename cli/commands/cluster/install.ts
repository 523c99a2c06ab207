import { printable } from '../../render/text.ts';
import { CliError } from '../context.ts';
import { lastLine, type Ssh } from '../ssh-port.ts';
import type { ClusterPorts } from './ports.ts';
import { readTools, toolFunctions } from './tools.ts';

export interface Installation {
  readonly destination: string;
  /** What `dpkg --print-architecture` prints on the host. */
  readonly architecture: string;
  /** Also installs the distribution's Docker Engine. */
  readonly withEngine?: boolean;
  /** Fails unless restic can be installed too. */
  readonly withRestic?: boolean;
}

export const logPath = '/var/log/shoal-install.log';

/** A failure whose details are in `logPath`. */
export class InstallError extends CliError {}

/** What the package recommends, besides `tools.ts`. apt is told to ignore recommendations, or it would add a second engine to one that it does not know. */
const recommended = 'kmod restic';
/** Debian 13 has the client in a package of its own. Without `apparmor`, containers do not start on a kernel that enables it. */
const engineRecommended = 'docker-cli apparmor ca-certificates xz-utils';

const aptPrelude = `
export DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 LC_ALL=C
trap '' HUP PIPE
umask 022
fail() { echo "$1" >&2; exit 1; }
command -v apt-get >/dev/null || fail 'it has no apt'
dir=$(mktemp -d /var/tmp/shoal-install.XXXXXX) || exit 1
trap 'rm -rf "$dir"' EXIT
# Runs a command, and repeats it for up to ten minutes while another program holds a lock of apt or dpkg.
patiently() {
  for try in $(seq 300); do
    "$@" >"$dir/out" 2>&1 </dev/null
    code=$?
    [ $code != 0 ] && grep -Eq 'Could not get lock|Unable to (acquire|lock)|(is|was) locked by' "$dir/out" || break
    sleep 2
  done
  { echo "$(date) $*"; cat "$dir/out"; } >>${logPath}
  return $code
}
apt_install() {
  patiently apt-get install -qy --no-remove --no-install-recommends -o Dpkg::Use-Pty=0 -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold "$@"
}
${toolFunctions}`;

/** Installs as many of the packages of `tools.ts` as apt can. @returns those that the host still lacks */
export async function installTools(
  ssh: Ssh,
  destination: string,
  names: readonly string[],
  signal: AbortSignal,
): Promise<readonly string[]> {
  const script = `${aptPrelude}
set -- ${names.join(' ')}
apt_install "$@" || {
  patiently apt-get update -q
  for name in $(installable "$@"); do apt_install "$name"; done
}
lacking`;
  const { code, stdout } = await ssh.run(destination, { script }, signal);
  return code === 0 ? readTools(stdout).filter((name) => names.includes(name)) : names;
}

/**
 * Installs this version of Shoal with apt, also over the same version. The package restarts the daemon.
 * The host is unchanged unless the whole package arrives, and from then on apt finishes even if the connection breaks.
 * @throws CliError whose message starts with the destination
 */
export async function installShoal(
  { ssh, packages }: Pick<ClusterPorts, 'ssh' | 'packages'>,
  { destination, architecture, withEngine = false, withRestic = false }: Installation,
  signal: AbortSignal,
): Promise<void> {
  const input = await packages.read(architecture);
  const script = installScript(input.length, withEngine, withRestic);
  const { code, stderr } = await ssh.run(destination, { script, input }, signal);
  if (code === 0) return;
  throw new InstallError(`${printable(destination)}: cannot install Shoal: ${lastLine(stderr)}`);
}

function installScript(bytes: number, withEngine: boolean, withRestic: boolean): string {
  return String.raw`${aptPrelude}
chmod 755 "$dir"
cat >"$dir/shoal.deb" || exit 1
[ "$(wc -c <"$dir/shoal.deb")" -eq ${bytes} ] || fail 'the package arrived incomplete'

install() {
  # apt refuses to work after an interrupted dpkg. Whatever this cannot configure, --fix-broken repairs.
  [ -z "$(ls /var/lib/dpkg/updates)" ] || patiently dpkg --force-confdef --force-confold --configure -a
  set -- ${withEngine ? `docker.io $(installable ${engineRecommended})` : ''} ${withRestic ? 'restic' : ''}
  command -v shoal >/dev/null || set -- "$@" $(installable ${recommended})
  apt_install --fix-broken --reinstall "$dir/shoal.deb" "$@"
}
${withEngine ? '' : 'install && exit'}
patiently apt-get update -q
install || fail "$(grep -E '^(E:|dpkg: error)|Depends:|Conflicts:' "$dir/out" | head -n 3 | tr -s ' \n' ' ')(see ${logPath} there)"
`;
}
