import type { Clock } from '../../../common/ports/clock.ts';
import type { Disk } from '../../../common/ports/disk.ts';
import type { ContainerLogLine } from '../../../common/ports/engine-api.ts';
import { zstd } from '../../../common/platform/zstd.ts';
import { newAssignment, type PurgedStack } from '../../../proto/gen/dispatcher.ts';
import { newLogKeeping } from '../../../worker/log-wiring.ts';
import { KeptLog } from '../fakes/kept-log.ts';

const { signal } = new AbortController();

type Batches = () => Iterable<readonly ContainerLogLine[]>;

/** A node's kept logs on a disk, with an engine whose logs are given. A container has the id of its task. */
export function keptLogsRig(disk: Disk, clock: Clock, directory = '/worker') {
  const containers = new Map<
    string,
    { LogConfig: object; Created: string; StartedAt: string; batches: Batches }
  >();
  const content = { assignments: new Map(), topology: { logPurges: new Array<PurgedStack>() } };
  const spare = { bytes: Infinity, inodes: Infinity };
  const engine = {
    reads: 0,
    inspectContainer: async (Id: string) => ({
      Id,
      Created: containers.get(Id).Created,
      Labels: { 'com.docker.swarm.task.id': Id },
      State: {
        StartedAt: containers.get(Id).StartedAt,
        FinishedAt: new Date(clock.wallMs()).toISOString(),
      },
      LogConfig: containers.get(Id).LogConfig,
    }),
    containerLogs: async (id: string, { tail }) => {
      engine.reads += 1;
      const all = containers.get(id).batches();
      return tail < 100_000 ? [[...all].flat().slice(-tail)] : all;
    },
  };
  const room = { spare: async () => spare };
  const parts = { disk, clock, directory, engine, room, compression: zstd, log: new KeptLog() };
  const keeping = newLogKeeping(parts, { content });
  /** Keeps the log of a task of the stack `shop`, which the node then forgets. */
  const keep = async (taskId: string, batches: Batches, options = {}) => {
    const { service = 'web', urgency = 'background', specVersion = 1, ...rest } = options;
    const { LogConfig = { Type: 'json-file', Config: {} }, ...timed } = rest;
    const { pulledAtMs = 1, startedAtMs = 1, ...policy } = timed;
    const keepsLogs = {
      keepMs: 7 * 86_400_000,
      maxBytes: 2 ** 30,
      createdAtMs: 1,
      releasedAtMs: 1,
      ...policy,
    };
    const serviceLabels = new Map([['com.docker.stack.namespace', 'shop']]);
    const names = { taskId, serviceId: service, serviceName: `shop_${service}`, serviceLabels };
    content.assignments.set(taskId, newAssignment({ ...names, slot: 1, specVersion, keepsLogs }));
    const [Created, StartedAt] = [pulledAtMs, startedAtMs].map((ms) => new Date(ms).toISOString());
    containers.set(taskId, { LogConfig, Created, StartedAt, batches });
    await keeping.logKeeper
      .keep(taskId, urgency, signal)
      .finally(() => content.assignments.delete(taskId));
  };
  return { ...keeping, content, engine, spare, keep };
}
