import { seededRandom } from '../../../common/pure/random.ts';
import { TaskGroup } from '../../../common/run/task-group.ts';
import { newTrafficReport, newVersionTraffic } from '../../../proto/gen/traffic.ts';
import { HistoryRecorder } from '../../../worker/usage/history-recorder.ts';
import { drive } from '../drive.ts';
import { KeptLog } from '../fakes/kept-log.ts';
import { MemoryDisk } from '../fakes/memory-disk.ts';
import { VirtualClock } from '../fakes/virtual-clock.ts';

/** A recorder on virtual time. The host keeps one of four cores busy, and each task uses a quarter of a core and 1 KiB. */
export class HistoryRig implements AsyncDisposable {
  readonly clock = new VirtualClock({ wallStartMs: Date.UTC(2026, 0, 1) });
  readonly disk = new MemoryDisk({ random: seededRandom(1) });
  readonly log = new KeptLog();
  readonly tasks = new Map<string, { taskId: string; serviceId: string; sinceMs: number }>();
  readonly inspected: string[] = [];
  beforeInspect = async (_signal: AbortSignal): Promise<unknown> => undefined;
  recorder!: HistoryRecorder;
  #group!: TaskGroup;

  static async start(): Promise<HistoryRig> {
    const rig = new HistoryRig();
    await rig.disk.makeDirectory('/worker');
    await rig.#run();
    return rig;
  }

  runTask(taskId: string, serviceId: string): void {
    this.tasks.set(taskId, { taskId, serviceId, sinceMs: this.clock.nowMs() });
  }

  count(serviceId: string, figures: object): void {
    const versions = [newVersionTraffic({ serviceId, ...figures })];
    this.recorder.countTraffic(newTrafficReport({ versions }));
  }

  report(serviceId: string, range = '15m') {
    return this.recorder.reportHistory({ serviceId, range, nowMs: this.clock.wallMs() });
  }

  /** The newest steps of 10 s. The last of them has just begun. */
  async last(count: number, serviceId: string, figure: string): Promise<number[]> {
    return (await this.report(serviceId)).steps.slice(-count).map((step) => step[figure]);
  }

  async restart(afterMs: number, whileStopped = (): void => {}): Promise<void> {
    await this[Symbol.asyncDispose]();
    whileStopped();
    await this.clock.advance(afterMs);
    await this.#run();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await drive(this.clock, this.#group[Symbol.asyncDispose]());
  }

  async #run(): Promise<void> {
    const { clock, disk, log, tasks } = this;
    const ageMs = (id: string): number => clock.nowMs() - tasks.get(id).sinceMs;
    this.recorder = new HistoryRecorder({
      clock,
      disk,
      log,
      directory: '/worker',
      tasks: () => tasks.values(),
      inspect: async (id, signal) => {
        this.inspected.push(id);
        await this.beforeInspect(signal);
        const startedAtMs = clock.wallMs() - ageMs(id);
        return { containerId: id, state: 'running', pid: 1, startedAtMs };
      },
      gauges: {
        host: () => {
          const ticks = clock.nowMs();
          return { busyTicks: ticks, totalTicks: 4 * ticks, cpus: 4, memoryBytes: 4096 };
        },
        container: (id) => async () => ({ cpuNs: ageMs(id) * 250_000, memoryBytes: 1024 }),
      },
    });
    this.recorder.followTraffic(true);
    this.#group = new TaskGroup();
    this.#group.spawn('history', (signal) => this.recorder.run(signal));
    await clock.settle();
  }
}
