import { naturalKey } from '../text/natural-key.ts';

/** The release of the newest kernel among the file names of /boot, which a reboot starts. */
export function newestKernel(names: readonly string[]): string | undefined {
  return names
    .flatMap((name) => /^vmlinu[xz]-(\d[\w.+~-]*)$/.exec(name)?.[1] ?? [])
    .toSorted((left, right) => (naturalKey(left) < naturalKey(right) ? 1 : -1))[0];
}

/** What to tell of a node with a pair whose newest kernel lacks DRBD. */
export function missingDrbdText(kernel: string): {
  readonly cause: string;
  readonly remedy: string;
} {
  return {
    cause: `the newest kernel, ${kernel}, has no drbd module, so the node cannot use its volumes with a standby after a reboot`,
    remedy: `install that kernel's modules first; on Ubuntu, run "apt-get install linux-modules-extra-${kernel}"`,
  };
}
