import type { PublishedPorts } from '../../../worker/proxy/port.ts';

/**
 * Wraps `ports` and calls `applied` with the tasks that receive new connections, whenever that set
 * is known.
 */
export function recordEndpoints(
  ports: PublishedPorts,
  applied: (taskIds: ReadonlySet<string>) => void,
): PublishedPorts {
  let newest = 0;
  return {
    apply: async (version, sets, signal, http) => {
      const answer = await ports.apply(version, sets, signal, http);
      if (version >= newest) {
        newest = version;
        const endpoints = sets.flatMap((set) => set.endpoints);
        applied(new Set(endpoints.map(({ taskId }) => taskId)));
      }
      return answer;
    },
    stats: (signal) => ports.stats(signal),
    nextTraffic: (isFirst, signal) => ports.nextTraffic(isFirst, signal),
    drained: (taskId, signal) => ports.drained(taskId, signal),
    stop: (graceMs, signal) => ports.stop(graceMs, signal),
    status: () => ports.status(),
  };
}
