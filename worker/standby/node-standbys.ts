import { isShoalError } from '../../common/pure/errors.ts';
import { TaskGroup } from '../../common/run/task-group.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import {
  newPairReport,
  newStandbyReport,
  type PairReport,
  type StandbyReport,
} from '../../proto/gen/objects.ts';
import type { Pair } from '../../proto/gen/standby.ts';
import type { LocalCopy } from '../../proto/ports/standby-host.ts';
import { HostSurvey, type HostSurveyParts } from './host-survey.ts';
import { isRequest, PairWatch, type PairWatchParts } from './pair-watch.ts';
import { pause } from './pause.ts';
import { perform } from './perform.ts';
import { finished, noMemory, observed, started, type Outcome } from './plan/memory.ts';
import { groupOf, plan, rolesOf } from './plan/plan.ts';
import { reportOf } from './plan/report.ts';
import {
  hasLasted,
  isDue,
  isOfGroup,
  laneOf,
  type Action,
  type ActionKind,
  type Memory,
  type Role,
  type Situation,
} from './plan/situation.ts';

/** The pause between readings: while a transition is under way, with copies at rest, and with none up. */
const pollMs = { busy: 250, calm: 2_000, idle: 600_000 };
/** How long the loss of a link counts as a transition. */
const busyMs = 5_000;

export interface NodeStandbysParts extends HostSurveyParts, PairWatchParts {
  readonly nodeId: string;
  readonly reportChanged: () => void;
}

interface Ended {
  readonly kind: ActionKind;
  readonly before: Situation;
  readonly outcome: Outcome;
}

/** Reconciles the node's DRBD copies with the managers' rows. When it ends, the kernel keeps replicating. */
export class NodeStandbys {
  readonly #parts: NodeStandbysParts;
  readonly #wakeup = new Wakeup();
  readonly #watch: PairWatch;
  readonly #survey: HostSurvey;
  #memories = new Map<string, Memory>();
  /** Actions that have ended since the latest reading began, which may therefore not show their effect. */
  readonly #ended: Ended[] = [];
  #reports: readonly PairReport[] = [];
  #copies: readonly LocalCopy[] = [];
  #published = '';
  #events: AbortController | undefined;

  constructor(parts: NodeStandbysParts) {
    this.#parts = parts;
    this.#watch = new PairWatch(parts, () => {
      this.#wakeup.notify();
    });
    this.#survey = new HostSurvey(parts, () => {
      this.#publish();
    });
  }

  /** The node's pairs by the managers' latest list. */
  get pairs(): readonly Pair[] {
    return this.#watch.pairs ?? [];
  }

  get report(): StandbyReport {
    const report =
      this.#survey.report ?? newStandbyReport({ error: 'the node is still looking for DRBD' });
    // The survey lists a kept image a little later. Meanwhile the managers must not take it for absent, and start a task on older data.
    const listed = new Set([...this.#reports, ...report.kept].map(({ copyId }) => copyId));
    const unlisted = this.#copies
      .filter(({ copyId }) => !listed.has(copyId))
      .map(({ name, copyId }) => newPairReport({ name, copyId }));
    const pairs = [...this.#reports, ...unlisted];
    return { ...report, error: report.error || this.#parts.links.error(), pairs };
  }

  async run(signal: AbortSignal): Promise<void> {
    const { volumes, clock } = this.#parts;
    const keptChanged = (): void => {
      this.#wakeup.notify();
      this.#survey.refresh();
    };
    await using jobs = new TaskGroup(signal);
    jobs.spawn('pairs', (inner) => this.#watch.run(inner));
    jobs.spawn('survey', (inner) => this.#survey.run(inner));
    jobs.spawn('kept copies', (inner) => volumes.watch(keptChanged, inner));
    jobs.spawn('reconcile', async (inner) => {
      try {
        for (;;) {
          const pauseMs = await this.#pass(jobs);
          this.#publish();
          await pause(clock, this.#wakeup, pauseMs, inner);
        }
      } finally {
        this.#events?.abort();
      }
    });
    await jobs.settle();
  }

  /** Reads the host and starts actions, without waiting for any. Returns the pause until the next pass. */
  async #pass(jobs: TaskGroup): Promise<number> {
    const { host, clock, nodeId } = this.#parts;
    for (const ended of this.#ended.splice(0)) {
      const { copyId } = ended.before;
      this.#memories.set(copyId, finished(this.#memory(copyId), ended, clock.nowMs()));
    }
    // The rows come first: a request vouches for what the host showed after its epoch was read.
    const { pairs } = this.#watch;
    const roles = rolesOf(pairs ?? [], nodeId);
    let copies: readonly LocalCopy[];
    try {
      copies = await host.copies(jobs.signal);
    } catch (error) {
      if (!isShoalError(error)) throw error;
      this.#reports = [...roles].map(([copyId, { name }]) =>
        newPairReport({ name, copyId, error: error.message }),
      );
      return pollMs.calm;
    }
    jobs.signal.throwIfAborted();
    this.#copies = copies;
    const all = this.#observe(roles, copies);
    const up = all.filter(({ copy }) => copy?.resource !== undefined);
    this.#followEvents(jobs, up.length > 0);
    const restMs = up.length + roles.size > 0 ? pollMs.calm : pollMs.idle;
    if (pairs === undefined) {
      this.#reports = up.map((each) => reportOf(each, { actions: [], wait: 'managers' }));
      return restMs;
    }
    this.#survey.setHoldings({
      ports: [...roles.values()].map(({ row }) => row.port),
      kept: copies.filter(({ copyId }) => !roles.has(copyId)),
      reservedBytes: copies.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
    });
    return this.#act(jobs, all) ? pollMs.busy : restMs;
  }

  #memory(copyId: string): Memory {
    return this.#memories.get(copyId) ?? noMemory;
  }

  #observe(roles: ReadonlyMap<string, Role>, copies: readonly LocalCopy[]): readonly Situation[] {
    const nowMs = this.#parts.clock.nowMs();
    const byId = new Map(copies.map((copy) => [copy.copyId, copy]));
    const all = [...new Set([...roles.keys(), ...byId.keys()])].map((copyId) => {
      const facts = { copyId, role: roles.get(copyId), copy: byId.get(copyId), nowMs };
      return { ...facts, memory: observed({ ...facts, memory: this.#memory(copyId) }) };
    });
    this.#memories = new Map(all.map(({ copyId, memory }) => [copyId, memory]));
    return all;
  }

  /** Returns whether a transition is under way. */
  #act(jobs: TaskGroup, all: readonly Situation[]): boolean {
    const reports: PairReport[] = [];
    let isBusy = false;
    for (const situation of all) {
      const next = plan(situation, all);
      for (const action of next.actions) {
        const members = isOfGroup(action.kind) ? groupOf(situation, all) : [situation];
        const isFree = (each: Situation): boolean =>
          this.#memory(each.copyId).running[laneOf(action.kind)] === undefined &&
          isDue(each, action.kind);
        if (members?.every(isFree) === true) this.#start(jobs, situation, action, members);
      }
      if (situation.role !== undefined) reports.push(reportOf(situation, next));
      const { unlinkedAtMs } = situation.memory;
      isBusy ||=
        next.actions.length > 0 ||
        (unlinkedAtMs !== undefined && !hasLasted(situation, unlinkedAtMs, busyMs));
    }
    this.#reports = reports;
    return isBusy;
  }

  #start(
    jobs: TaskGroup,
    situation: Situation,
    action: Action,
    members: readonly Situation[],
  ): void {
    const { kind } = action;
    for (const { copyId } of members)
      this.#memories.set(copyId, started(this.#memory(copyId), kind));
    const epochs = members.flatMap(({ copyId, role }) =>
      role === undefined ? [] : { name: role.name, copyId, epoch: role.row.epoch },
    );
    jobs.spawn(kind, async (signal) => {
      const outcome = isRequest(action)
        ? await this.#watch.request(action.kind, epochs)
        : await perform(this.#parts, situation, action, signal);
      this.#log({ kind, before: situation, outcome });
      for (const before of members) this.#ended.push({ kind, before, outcome });
      this.#wakeup.notify();
    });
  }

  #log({ kind, before, outcome: { isDone, error = '' } }: Ended): void {
    const { log, clock } = this.#parts;
    const { role, copy, copyId, memory, nowMs } = before;
    const durationMs = Math.round(clock.nowMs() - nowMs);
    const fields = { volume: role?.name ?? copy?.name, copyId, step: kind, durationMs };
    if (isDone && laneOf(kind) !== 'lookup') log.at('info', 'standby step done', fields);
    if (error !== '' && error !== memory.attempts[kind]?.error)
      log.at('warn', 'standby step failed; retrying', { ...fields, error });
  }

  #followEvents(jobs: TaskGroup, isNeeded: boolean): void {
    if (isNeeded === (this.#events !== undefined)) return;
    this.#events?.abort();
    this.#events = isNeeded ? new AbortController() : undefined;
    const signal = this.#events?.signal;
    if (signal === undefined) return;
    jobs.spawn('events', async () => {
      try {
        await this.#parts.host.watch(() => {
          this.#wakeup.notify();
        }, signal);
      } catch (error) {
        if (signal.aborted) return;
        if (!isShoalError(error)) throw error;
        this.#parts.log.at('warn', "cannot follow DRBD's events; polling instead", { error });
      }
    });
  }

  #publish(): void {
    const text = JSON.stringify(this.report);
    if (text === this.#published) return;
    this.#published = text;
    this.#parts.reportChanged();
  }
}
