// The programs that Shoal runs on a node. `cluster up`, the doctor and the install page read this table.

export const distributions = [
  'Debian 12',
  'Debian 13',
  'Ubuntu 22.04',
  'Ubuntu 24.04',
  'Ubuntu 26.04',
] as const;

export interface HostPackage {
  /** The name in Debian and Ubuntu. */
  readonly name: string;
  readonly programs: readonly string[];
  /** Makes the first program print the package's version, without side effects. Otherwise dpkg is asked. */
  readonly versionFlag?: string;
  readonly purpose: string;
  /** The oldest version against which Shoal's flags and parsers were checked. */
  readonly least: string;
  /** An older version is known to make the node useless. */
  readonly isStrict?: boolean;
  /** The version in each of `distributions`, with its updates. */
  readonly shipped: readonly [string, string, string, string, string];
}

export const hostPackages: readonly HostPackage[] = [
  {
    name: 'docker.io',
    programs: ['dockerd'],
    versionFlag: '--version',
    purpose: 'containers',
    least: '20.10',
    shipped: ['20.10.24', '26.1.5', '29.1.3', '29.1.3', '29.1.3'],
  },
  {
    name: 'nftables',
    programs: ['nft'],
    versionFlag: '--version',
    purpose: 'overlay networks',
    least: '1.0.2',
    isStrict: true,
    shipped: ['1.0.6', '1.1.3', '1.0.2', '1.0.9', '1.1.6'],
  },
  {
    name: 'iptables',
    programs: ['iptables', 'ip6tables'],
    versionFlag: '--version',
    purpose: 'overlay networks',
    least: '1.8.7',
    shipped: ['1.8.9', '1.8.11', '1.8.7', '1.8.10', '1.8.11'],
  },
  {
    name: 'iproute2',
    programs: ['ip', 'bridge', 'ss'],
    versionFlag: '-V',
    purpose: 'overlay networks',
    least: '5.9',
    shipped: ['6.1.0', '6.15.0', '5.15.0', '6.1.0', '6.19.0'],
  },
  {
    name: 'conntrack',
    programs: ['conntrack'],
    versionFlag: '--version',
    purpose: 'overlay networks',
    least: '1.4.6',
    shipped: ['1.4.7', '1.4.8', '1.4.6', '1.4.8', '1.4.9'],
  },
  {
    name: 'procps',
    programs: ['sysctl'],
    versionFlag: '--version',
    purpose: 'overlay networks',
    least: '3.3.17',
    shipped: ['4.0.2', '4.0.4', '3.3.17', '4.0.4', '4.0.4'],
  },
  {
    name: 'util-linux',
    programs: ['nsenter', 'setpriv', 'setsid', 'unshare'],
    versionFlag: '--version',
    purpose: 'overlay networks and volumes',
    least: '2.36',
    shipped: ['2.38.1', '2.41.5', '2.37.2', '2.39.3', '2.41.3'],
  },
  {
    name: 'rsync',
    programs: ['rsync'],
    versionFlag: '--version',
    purpose: 'moves of volumes',
    least: '3.2.3',
    shipped: ['3.5.0', '3.5.0', '3.2.7', '3.2.7', '3.4.1'],
  },
  {
    name: 'restic',
    programs: ['restic'],
    versionFlag: 'version',
    purpose: 'backups',
    least: '0.12.1',
    shipped: ['0.14.0', '0.18.0', '0.12.1', '0.16.4', '0.18.1'],
  },
  {
    name: 'wireguard-tools',
    programs: ['wg'],
    versionFlag: '--version',
    purpose: 'encryption',
    least: '1.0.20210223',
    shipped: ['1.0.20210914', '1.0.20210914', '1.0.20210914', '1.0.20210914', '1.0.20250521'],
  },
  {
    name: 'wireguard-go',
    programs: ['wireguard-go'],
    purpose: 'encryption',
    least: '0.0.20220117',
    shipped: ['0.0.20220316', '0.0.20231211', '0.0.20220117', '0.0.20230223', '0.0.20231211'],
  },
  {
    name: 'keepalived',
    programs: ['keepalived'],
    versionFlag: '--version',
    purpose: 'a floating address',
    least: '2.1.5',
    shipped: ['2.2.7', '2.3.3', '2.2.4', '2.2.8', '2.3.4'],
  },
  {
    name: 'iputils-arping',
    programs: ['arping'],
    purpose: 'a floating address',
    least: '20210202',
    shipped: ['20221126', '20240905', '20211215', '20240117', '20250605'],
  },
  {
    name: 'lego',
    programs: ['lego'],
    versionFlag: '--version',
    purpose: 'DNS challenges',
    least: '3.2',
    shipped: ['4.9.1', '4.9.1', '4.1.3', '4.9.1', '4.9.1'],
  },
  {
    name: 'drbd-utils',
    programs: ['drbdadm', 'drbdsetup'],
    purpose: 'standbys',
    least: '9.15',
    shipped: ['9.22.0', '9.22.0', '9.15.0', '9.22.0', '9.22.0'],
  },
  {
    name: 'dmsetup',
    programs: ['dmsetup'],
    purpose: 'standbys',
    least: '1.02.175',
    shipped: ['1.02.185', '1.02.205', '1.02.175', '1.02.185', '1.02.205'],
  },
];

/** The package that has this name, or this program. */
export function hostPackage(word: string): HostPackage | undefined {
  return hostPackages.find(({ name, programs }) => name === word || programs.includes(word));
}

/** A shell script that prints a line for each installed package: its name, and a text with its version. It changes nothing. */
export const versionsScript: string = `version() {
  command -v "$2" >/dev/null || return 0
  echo "$1 $([ -n "$3" ] && "$2" "$3" 2>&1 </dev/null | grep -m 1 '[ v-][0-9]*[0-9][.][0-9]' || dpkg-query -W "$1" 2>/dev/null)"
}
${hostPackages.map(({ name, programs: [first = ''], versionFlag = '' }) => `version ${name} ${first} ${versionFlag}`).join('\n')}`;

/** The version in a program's or dpkg's output, without Debian's epoch and revision. Empty if there is none. */
export function versionIn(text: string): string {
  return /(?:^|[\sv:-])(\d+(?:\.\d+)+|\d{8})/.exec(text)?.[1] ?? '';
}

/** Reads lines like those of `versionsScript`, by package. A later line replaces an earlier one. */
export function readVersions(output: string): Map<string, string> {
  const lines = output.matchAll(/^(\S+) (.*)$/gm);
  return new Map(lines.map(([, name = '', text = '']) => [name, versionIn(text)]));
}

/** Compares the numbers of two versions. An empty version is unknown, and so not older. */
export function isOlder(version: string, than: string): boolean {
  const numbers = version.split('.');
  const differences = than
    .split('.')
    .map((one, index) => Number(numbers[index] ?? 0) - Number(one));
  return version !== '' && (differences.find((one) => one !== 0) ?? 0) < 0;
}

export interface OldPackage extends HostPackage {
  /** A sentence that names both versions. */
  readonly problem: string;
}

/** The packages whose version is known, and below the least. */
export function oldPackages(versions: ReadonlyMap<string, string>): OldPackage[] {
  return hostPackages.flatMap((one) => {
    const version = versions.get(one.name) ?? '';
    if (!isOlder(version, one.least)) return [];
    const problem = `${one.name} ${version} is too old: Shoal needs ${one.least} or newer for ${one.purpose}`;
    return [{ ...one, problem }];
  });
}
