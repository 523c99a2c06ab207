import { pollDelayMs } from '../../common/run/poll-delay.ts';
import { newTimeStep, type TimeRecord, type TimeStep } from '../../proto/gen/changeset.ts';
import { NodeState, Table } from '../../proto/gen/objects.ts';
import { catchUp } from '../leader/jobs.ts';
import { LeaderWriter, type LeaderWriterParts } from '../leader/leader-writer.ts';
import { activeRelease } from '../stacks/rules/stack.ts';
import { agreeing, betterTime, type ClockReading } from '../specs/nodes/clock-vote.ts';
import { isImpossible, timeSlackMs } from '../store/time/step-plan.ts';
import { mapTimes } from '../store/time/stored-times.ts';
import type { StoreView } from '../store/view.ts';
import type { ClusterClock } from './cluster-clock.ts';

const pollMs = 2000;
/** An idle cluster stores its time this often, so that a restart is not taken for a jump. */
const tickMs = timeSlackMs / 2;
/** How long a step without a majority of the ready nodes waits for more heartbeats. */
const voteMs = 10_000;
/** The longest time for which a step forward waits for releases, whose deadlines it would end. */
const releaseWaitMs = 3_600_000;
/** A lone manager that starts after a shorter gap was probably just off. */
const outageMs = 86_400_000;
/** A state that was stored below this level has never had a step, so its time may be wrong. */
const timeStepsLevel = 5;
/** The tables that can hold a host's own time: from a job that ran during a step, or from a state below `timeStepsLevel`. */
const jobTables = [
  Table.volumes,
  Table.nodeCopies,
  Table.backupRepositories,
  Table.stacks,
  Table.certificates,
  Table.fileTrees,
  Table.notifiers,
] as const;

interface TimeKeeperParts extends LeaderWriterParts {
  readonly clock: ClusterClock;
  readonly readings: () => readonly ClockReading[];
  readonly record: () => TimeRecord;
}

/** The leader's job that keeps cluster time with the clocks of most nodes. Nothing else steps it. */
export class TimeKeeper {
  readonly #parts: TimeKeeperParts;
  readonly #writer: LeaderWriter;
  /** True once a clock has agreed with cluster time in this term. A later difference is no outage. */
  #hasAgreed = false;
  #hasUpgraded = false;
  #differsSinceMs: number | undefined;
  /** The host's `suspendedMs` when its clock last agreed with cluster time. */
  #suspendedMs: number | undefined;
  #scannedAtMs = -Infinity;

  constructor(parts: TimeKeeperParts, term: number) {
    this.#parts = parts;
    this.#writer = new LeaderWriter(parts, term, 'clock');
  }

  /** @param storedLevel the cluster's level before this leader raised it */
  async run(storedLevel: number, signal: AbortSignal): Promise<void> {
    const { clock } = this.#parts;
    this.#hasUpgraded = storedLevel < timeStepsLevel;
    for (; ; await clock.sleep(pollDelayMs(clock, pollMs), signal)) {
      if (this.#plan() === undefined) continue;
      await catchUp(this.#parts, signal);
      const timeStep = this.#plan();
      if (timeStep === undefined) continue;
      await this.#writer.submit(
        { reason: 'cluster time set', reads: [], ops: [], timeStep },
        signal,
      );
    }
  }

  #plan(): TimeStep | undefined {
    const {
      clock,
      proposer: { view },
    } = this.#parts;
    const step = this.#planStep();
    if (step !== undefined) return step;
    if (this.#differsSinceMs === undefined && clock.nowMs() - this.#scannedAtMs >= tickMs) {
      if (hasImpossibleTimes(view, clock.steadyMs())) return newTimeStep();
      this.#scannedAtMs = clock.nowMs();
    }
    return clock.steadyMs() - view.clusterMs < tickMs ? undefined : newTimeStep({ isTick: true });
  }

  #planStep(): TimeStep | undefined {
    const {
      clock,
      record,
      proposer: { view },
    } = this.#parts;
    const readings = this.#parts.readings();
    const clusterMs = clock.steadyMs();
    const better = betterTime(readings, clusterMs);
    const sleptMs = this.#sleptMs(clusterMs);
    if (better === undefined) {
      this.#hasAgreed ||= agreeing(readings, clusterMs).length > 0;
      this.#differsSinceMs = undefined;
      return undefined;
    }
    const { toMs, votes } = better;
    const byMs = toMs - clusterMs;
    this.#differsSinceMs ??= clock.nowMs();
    const waitedMs = clock.nowMs() - this.#differsSinceMs;
    const ready = view.nodes().filter(({ status }) => status.state !== NodeState.nodeDown);
    if (votes * 2 <= ready.length && waitedMs < voteMs) return undefined;
    const isReleasing = view.rows(Table.stacks).some((stack) => activeRelease(stack));
    if (byMs > 0 && this.#hasAgreed && isReleasing && waitedMs < releaseWaitMs) return undefined;
    const isOutage = byMs > 0 && !this.#hasAgreed && (votes > 1 || byMs < outageMs);
    const isInherited = this.#hasUpgraded && !this.#hasAgreed;
    const isSleep = Math.abs(byMs - sleptMs) <= timeSlackMs;
    const isSuspect = !isOutage && !isSleep && !isInherited && !isCorrection(record(), byMs);
    return newTimeStep({ toMs, isInherited, isSuspect });
  }

  /** How long the host was suspended since its clock last agreed with cluster time. */
  #sleptMs(clusterMs: number): number {
    const { host } = this.#parts.clock;
    const isNear = Math.abs(host.wallMs() - clusterMs) <= timeSlackMs;
    const suspendedMs = host.suspendedMs?.() ?? 0;
    if (isNear) this.#suspendedMs = suspendedMs;
    return suspendedMs - (this.#suspendedMs ?? suspendedMs);
  }
}

/** True for a step that takes back the last one, unless that was a correction itself. */
function isCorrection({ last, fromMs, moves }: TimeRecord, byMs: number): boolean {
  if (last === undefined || (!last.isSuspect && moves.length > 0)) return false;
  return Math.abs(last.toMs - fromMs + byMs) <= timeSlackMs + Math.abs(byMs) / 10;
}

function hasImpossibleTimes(view: StoreView, nowMs: number): boolean {
  const rows = jobTables.map((table) => view.rows(table));
  return mapTimes(rows, (ms, kind) => (isImpossible(ms, kind, nowMs) ? nowMs : ms)) !== rows;
}
