import type { Clock } from '../../common/ports/clock.ts';
import type { DiskProbe } from '../../common/ports/disk-probe.ts';
import type { EngineApi } from '../../common/ports/engine-api.ts';
import type { Log } from '../../common/ports/log.ts';
import { isShoalError } from '../../common/pure/errors.ts';
import { limits } from '../../common/pure/limits.ts';
import { awaitSignal } from '../../common/run/await-signal.ts';
import { sleepAwake } from '../../common/run/awake-sleep.ts';
import { pollDelayMs } from '../../common/run/poll-delay.ts';
import { TaskGroup } from '../../common/run/task-group.ts';
import { Impairment } from '../../proto/gen/objects.ts';

const enginePollMs = 6000;
const diskPollMs = 12_000;
/** A probe that takes this long is slow. */
const slowMs = 2000;
/** A probe that takes this long gets no answer. */
const stallMs = 8000;
/** A timer that fires this late shows a slow daemon. */
const lagMs = 500;
/** By how many the slow samples must outnumber the quick ones to change the verdict, and the reverse. */
const samplesToChange = 3;
const answered = new Error('the probe was answered');

interface HealthWatchParts {
  readonly engine: Pick<EngineApi, 'ping'>;
  readonly probeDisks: DiskProbe;
  /** Where the daemon and the engine keep their data. */
  readonly directories: () => readonly string[];
  readonly clock: Clock;
  readonly log: Log;
  /** Called when `impairment` changes. */
  readonly changed: () => void;
}

/** The verdict on one part of the node, with hysteresis. */
class Gauge {
  state: 'quick' | 'slow' | 'stalled' = 'quick';
  #score = 0;

  stall(): void {
    [this.state, this.#score] = ['stalled', samplesToChange];
  }

  add(isSlow: boolean): void {
    this.#score = Math.max(0, Math.min(samplesToChange, this.#score + (isSlow ? 1 : -1)));
    if (this.#score === 0) this.state = 'quick';
    else if (this.state === 'stalled' || this.#score === samplesToChange) this.state = 'slow';
  }
}

/** Times the node's disks, its engine and the daemon's own timers. Time in which the daemon itself does not run counts against no other part. */
export class HealthWatch {
  readonly #parts: HealthWatchParts;
  readonly #disk = new Gauge();
  readonly #engine = new Gauge();
  readonly #daemon = new Gauge();
  #reported: Impairment = Impairment.unimpaired;
  #engineAnsweredAtMs = -Infinity;

  constructor(parts: HealthWatchParts) {
    this.#parts = parts;
  }

  /** The worst finding. The disk comes before the engine, which also waits for it. */
  get impairment(): Impairment {
    if (this.#disk.state === 'stalled') return Impairment.diskStalled;
    if (this.#engine.state === 'stalled') return Impairment.engineStalled;
    if (this.#daemon.state === 'slow') return Impairment.daemonSlow;
    if (this.#disk.state === 'slow') return Impairment.diskSlow;
    return this.#engine.state === 'slow' ? Impairment.engineSlow : Impairment.unimpaired;
  }

  /** True if the engine has answered the ping that was last due. */
  get hasEngineAnswered(): boolean {
    return this.#parts.clock.nowMs() - this.#engineAnsweredAtMs < enginePollMs + lagMs;
  }

  async run(signal: AbortSignal): Promise<void> {
    await using group = new TaskGroup(signal);
    group.spawn('engine latency', (inner) => this.#watchEngine(inner));
    group.spawn('disk latency', (inner) => this.#watchDisks(inner));
    await group.settle();
  }

  async #watchEngine(signal: AbortSignal): Promise<void> {
    const { clock } = this.#parts;
    for (;;) {
      const delayMs = pollDelayMs(clock, enginePollMs);
      const dueAtMs = clock.nowMs() + delayMs;
      await clock.sleep(delayMs, signal);
      this.#daemon.add(clock.nowMs() - dueAtMs >= lagMs);
      await this.#time(this.#engine, this.#ping(signal), signal);
    }
  }

  async #watchDisks(signal: AbortSignal): Promise<void> {
    const { clock, directories, probeDisks } = this.#parts;
    for (;;) {
      const periodMs = this.#disk.state === 'quick' ? diskPollMs : enginePollMs;
      await clock.sleep(pollDelayMs(clock, periodMs), signal);
      await this.#time(this.#disk, probeDisks(directories()), signal);
    }
  }

  /** Repeats a ping that times out. A refusal ends the probe, because the executor reports a stopped engine. */
  async #ping(signal: AbortSignal): Promise<void> {
    const { clock, engine } = this.#parts;
    while (!signal.aborted) {
      const startedMs = clock.nowMs();
      try {
        await engine.ping(signal);
        this.#engineAnsweredAtMs = clock.nowMs();
        return;
      } catch (error) {
        if (!signal.aborted && !isShoalError(error)) throw error;
        if (clock.nowMs() - startedMs < limits.enginePingMs / 2) return;
      }
    }
  }

  /** Waits for the probe however long it takes, so that probes never pile up. */
  async #time(gauge: Gauge, probe: Promise<void>, signal: AbortSignal): Promise<void> {
    const { clock } = this.#parts;
    const timer = new AbortController();
    const lasts = (durationMs: number): Promise<boolean> =>
      Promise.race([
        awaitSignal(probe, signal).then(() => false),
        sleepAwake(clock, durationMs, timer.signal).then(() => true),
      ]);
    try {
      const isSlow = await lasts(slowMs);
      if (isSlow && (await lasts(stallMs - slowMs))) gauge.stall();
      else gauge.add(isSlow);
    } finally {
      timer.abort(answered);
    }
    this.#report();
    await awaitSignal(probe, signal);
  }

  #report(): void {
    if (this.impairment === this.#reported) return;
    this.#reported = this.impairment;
    const level = this.#reported === Impairment.unimpaired ? 'info' : 'warn';
    this.#parts.log.at(level, 'the health of the node has changed', {
      disk: this.#disk.state,
      engine: this.#engine.state,
      daemon: this.#daemon.state,
    });
    this.#parts.changed();
  }
}
