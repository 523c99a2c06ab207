/** The packages that only some features need. Hosts get them in advance, because the commands that turn those features on have no ssh. */
import { hostPackage } from '../../../common/pure/host/host-programs.ts';

/** A host without modules, such as a container, cannot have DRBD. */
const noModules = '[ ! -d "/lib/modules/$(uname -r)" ]';

/** By package: a shell command that succeeds if the host does not need it. */
const tools: Readonly<Record<string, string>> = {
  'wireguard-tools': 'command -v wg',
  'wireguard-go':
    '[ -d /sys/module/wireguard ] || modprobe -n wireguard || command -v wireguard-go',
  // The package's unit starts only if that file exists, so a host that has the file does not get the package.
  keepalived: 'command -v keepalived || [ -s /etc/keepalived/keepalived.conf ]',
  'iputils-arping': 'command -v arping',
  lego: 'command -v lego',
  // The package leaves its unit disabled.
  'drbd-utils': `command -v drbdadm || ${noModules}`,
  dmsetup: `command -v dmsetup || ${noModules}`,
};

/** Defines the shell functions `lacking`, which lists the tools that the host needs, and `installable`, which lists those of its arguments that apt offers. */
export const toolFunctions: string = `
lacking() {
${Object.entries(tools)
  .map(([name, unless]) => `  { ${unless}; } >/dev/null 2>&1 || echo ${name}`)
  .join('\n')}
}
installable() {
  [ $# = 0 ] || apt-cache policy "$@" | awk '/^[^ ]/ { name = $1; sub(/:$/, "", name) } /Installed:/ { absent = $2 == "(none)" } /Candidate: [0-9]/ && absent { print name }'
}`;

/** Reads the output of one of the `toolFunctions`. */
export function readTools(output: string): readonly string[] {
  return output.split('\n').filter((name) => Object.hasOwn(tools, name));
}

export function isWireGuard(name: string): boolean {
  return name.startsWith('wireguard-');
}

/** Such as `lego (for DNS challenges)`. */
export function toolList(names: readonly string[]): string {
  return names.map((name) => `${name} (for ${hostPackage(name)?.purpose ?? ''})`).join(', ');
}
