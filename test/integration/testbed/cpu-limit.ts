import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** The kernel's default period of a CPU quota, in microseconds. */
const periodUs = 100_000;

export interface CpuLimit extends Disposable {
  /** The number of periods in which the process has used up its quota. */
  throttledPeriods(): number;
}

/** Moves a process into the control group `name`, whose quota is `cores` until the result is disposed of. */
export function limitCpu(pid: number, name: string, cores: number): CpuLimit {
  const isV1 = existsSync('/sys/fs/cgroup/cpu/cpu.cfs_quota_us');
  const folder = join(isV1 ? '/sys/fs/cgroup/cpu' : '/sys/fs/cgroup', name);
  const quota = join(folder, isV1 ? 'cpu.cfs_quota_us' : 'cpu.max');
  mkdirSync(folder, { recursive: true });
  writeFileSync(quota, String(Math.round(cores * periodUs)));
  writeFileSync(join(folder, 'cgroup.procs'), String(pid));
  return {
    throttledPeriods: () =>
      Number(/nr_throttled (\d+)/.exec(readFileSync(join(folder, 'cpu.stat'), 'utf8'))?.[1]),
    [Symbol.dispose]: () => writeFileSync(quota, isV1 ? '-1' : 'max'),
  };
}
