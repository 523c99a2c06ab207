import { nameChecksum } from '../text/name-checksum.ts';

/** Before level 4, a running task of a release names in its status message the image's volumes that its spec does not mount. */
const prefix = 'started with anonymous volumes at ';

export function startedMessage(unmounted: readonly string[]): string {
  return unmounted.length === 0 ? 'started' : prefix + unmounted.join(', ');
}

/** True for a name that the engine has made up for a volume. */
export function isAnonymousName(name: string): boolean {
  return /^[\da-f]{64}$/.test(name);
}

/** A path in a container, without repeated or trailing slashes. */
export function containerPathOf(path: string): string {
  return `/${path.split('/').filter(Boolean).join('/')}`;
}

/** The deepest of the mount points that contains `path`. All are results of `containerPathOf`. */
export function mountPointOver(points: readonly string[], path: string): string | undefined {
  return points.toSorted().findLast((point) => `${path}/`.startsWith(`${point}/`));
}

/** The name that takes the place of an anonymous one. Clusters store it: never change the rule. */
export function volumeNameAt(owner: string, target: string): string {
  const last = target
    .replace(/\/+$/, '')
    .replace(/.*\//, '')
    .replace(/[^\w.-]/g, '-');
  return `${owner}_${last}-${nameChecksum(target)}`;
}
