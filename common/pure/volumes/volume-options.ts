import { nameChecksum } from '../text/name-checksum.ts';

/** The file systems that show nothing of the host. */
const hostlessTypes = /^(nfs4?|cifs|smb3|ceph|tmpfs)$/;

/** True when the options of a volume of the `local` driver mount a path or a device of the host. */
export function showsHost(options: Readonly<Record<string, string>>): boolean {
  const { device, type = '', o: flags = '' } = options;
  // With `bind`, the kernel ignores the type.
  return device !== undefined && (!hostlessTypes.test(type) || /\br?bind\b/.test(flags));
}

/** True when such a volume's data is on the node. Other network file systems have devices such as `host:/path`. */
export function isLocalDevice(options: Readonly<Record<string, string>>): boolean {
  return showsHost(options) && /^\/(?!\/)/.test(options['device'] ?? '');
}

/** The directory that such a volume binds, or no text. */
export function boundPath({
  device = '',
  o: flags = '',
}: Readonly<Record<string, string>>): string {
  return /\br?bind\b/.test(flags) ? device : '';
}

/** Equal for equal driver options of a volume, in any order. The options themselves may hold a password. */
export function optionsChecksum(options: Iterable<readonly [string, string]>): string {
  return nameChecksum(JSON.stringify([...options].map((pair) => pair.join('=')).toSorted()));
}
