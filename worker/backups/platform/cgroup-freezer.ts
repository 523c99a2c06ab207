// The kernel's freezer. Its files are in memory, so synchronous calls cannot wait behind a hung disk.
import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { basename } from 'node:path';
import { cgroupOf, readKernelFile } from '../../../common/platform/host-gauges.ts';

export interface Freezer {
  /** The control file, and the words that thaw and freeze. */
  readonly control: readonly [path: string, thaw: string, freeze: string];
  /** A cgroup that is gone counts as thawed. */
  state(): 'thawed' | 'freezing' | 'frozen';
  /** Does nothing if the cgroup is gone or read-only. */
  set(isFrozen: boolean): void;
}

/** Finds a container's own cgroup without the engine. Undefined if this process cannot see it. */
export function freezerOf(id: string): Freezer | undefined {
  for (const pid of readdirSync('/proc').toReversed()) {
    const listing = readKernelFile(`/proc/${pid}/cgroup`);
    // On a host with both versions, a process that starts or ends may be only in the container's cgroup v2.
    const v1 = /[:,]freezer[:,]/.test(listing) && existsSync('/sys/fs/cgroup/freezer');
    const cgroup = cgroupOf(listing, id, v1 ? 'freezer' : '') ?? '';
    if (![id, `docker-${id}.scope`].includes(basename(cgroup))) continue;
    const [path, thaw, freeze] = v1
      ? [`${cgroup}/freezer.state`, 'THAWED', 'FROZEN']
      : [`${cgroup}/cgroup.freeze`, '0', '1'];
    if (readKernelFile(path) === '') continue;
    return {
      control: [path, thaw, freeze],
      state: () => {
        if (['', thaw].includes(readKernelFile(path).trim())) return 'thawed';
        const report = readKernelFile(v1 ? path : `${cgroup}/cgroup.events`);
        return /FROZEN|frozen 1/.test(report) ? 'frozen' : 'freezing';
      },
      set: (isFrozen) => {
        try {
          writeFileSync(path, isFrozen ? freeze : thaw);
        } catch {}
      },
    };
  }
  return undefined;
}
