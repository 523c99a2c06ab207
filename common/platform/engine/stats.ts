import type { ContainerStats } from '../../ports/engine-api.ts';
import { listOf, member, numberOf } from './parse.ts';

/** Reads a response of `/containers/{id}/stats` from a host with cgroup v1 or v2. */
export function readContainerStats(body: unknown): ContainerStats {
  const cpu = member(body, 'cpu_stats');
  const cpuUsage = member(cpu, 'cpu_usage');
  return {
    cpuNs: numberOf(cpuUsage, 'total_usage'),
    systemCpuNs: numberOf(cpu, 'system_cpu_usage'),
    cpus: numberOf(cpu, 'online_cpus') || listOf(cpuUsage, 'percpu_usage').length,
    memoryBytes: memoryWithoutCache(member(body, 'memory_stats')),
  };
}

/** Subtracts the inactive file cache, as `docker stats` does. Only cgroup v1 has the `total_` counter. */
function memoryWithoutCache(memory: unknown): number {
  const usage = numberOf(memory, 'usage');
  const counters = member(memory, 'stats');
  const inactive = numberOf(counters, 'total_inactive_file') || numberOf(counters, 'inactive_file');
  return inactive < usage ? usage - inactive : usage;
}
