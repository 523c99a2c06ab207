// Why a host can hold no copy, with the remedy for its distribution.

const packages: ReadonlyMap<string, string> = new Map([
  ['drbdadm', 'drbd-utils'],
  ['dmsetup', 'dmsetup'],
  ['mkfs.ext4', 'e2fsprogs'],
  ['resize2fs', 'e2fsprogs'],
  ['losetup', 'mount'],
  ['fallocate', 'util-linux'],
  ['setpriv', 'util-linux'],
  ['modprobe', 'kmod'],
  ['awk', 'mawk'],
]);

export const requiredTools: readonly string[] = [...packages.keys()];

const install = 'apt-get install --no-install-recommends';
const redHat =
  "this distribution's kernel has no DRBD 8.4: use Debian or Ubuntu for the nodes of a standby";

function isLike(osRelease: string, id: string): boolean {
  return new RegExp(String.raw`^ID(?:_LIKE)?=.*\b${id}\b`, 'm').test(osRelease);
}

/** @param osRelease the text of /etc/os-release */
export function missingTools(tools: readonly string[], osRelease: string): string {
  if (isLike(osRelease, 'rhel') && tools.includes('drbdadm')) return redHat;
  const names = [...new Set(tools.map((tool) => packages.get(tool)))].join(' ');
  const remedy = isLike(osRelease, 'debian')
    ? `run \`${install} ${names}\``
    : `install what Debian calls ${names}`;
  return `${tools.join(', ')} ${tools.length === 1 ? 'is' : 'are'} not installed: ${remedy}`;
}

export function missingModule(kernel: string, osRelease: string): string {
  if (isLike(osRelease, 'rhel')) return redHat;
  const remedy = isLike(osRelease, 'ubuntu')
    ? `run \`${install} linux-modules-extra-${kernel}\`, and the same for each later kernel`
    : "boot a kernel that has it, such as Debian's own";
  return `kernel ${kernel} has no drbd module: ${remedy}`;
}

const ext4 = 0xef53;
const xfs = 0x58465342;
const otherFileSystems: ReadonlyMap<number, string> = new Map([
  [0x9123683e, 'btrfs'],
  [0x2fc12fc1, 'ZFS'],
  [0x01021994, 'tmpfs'],
  [0x794c7630, 'overlayfs'],
  [0x6969, 'NFS'],
]);

/** Empty for ext4 and XFS. A copy-on-write file system accepts `fallocate`, yet needs new space for each write. */
export function unfitFileSystem(type: number, directory: string): string {
  if (type === ext4 || type === xfs) return '';
  const name = otherFileSystems.get(type) ?? `a file system of type 0x${type.toString(16)}`;
  return `${directory} is on ${name}, where Shoal cannot reserve space: mount ext4 or XFS there`;
}
