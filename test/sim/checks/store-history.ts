import { createHash } from 'node:crypto';

import type { Manager } from '../../../manager/manager.ts';
import type { StoreEvent } from '../../../manager/store/events.ts';
import type { ServiceRow, TaskRow } from '../../../manager/store/rows.ts';
import { tables } from '../../../manager/store/tables.ts';
import { lastStepMap } from '../../../manager/store/time/step-plan.ts';
import type { StoreView } from '../../../manager/store/view.ts';
import type { TimeRecord } from '../../../proto/gen/changeset.ts';
import { Facet, Table } from '../../../proto/gen/objects.ts';
import type { Trace } from '../runner/trace.ts';
import { CauseRule } from './cause-rule.ts';
import { JobRules } from './job-rules.ts';
import { OrderRules } from './order-rules.ts';
import { MoveRules } from './move-rules.ts';
import { ResourceRules } from './resource-rules.ts';
import { ResumedWatch } from './resumed-watch.ts';
import { RolloutRules } from './rollout-rules.ts';
import { TaskRules, type Complain } from './task-rules.ts';

/**
 * The name of the row field that holds the version of each facet (a separately written part of a
 * row).
 */
const versionField: Partial<Record<Facet, string>> = {
  [Facet.desired]: 'desiredVersion',
  [Facet.scale]: 'scaleVersion',
  [Facet.placement]: 'placementVersion',
  [Facet.network]: 'networkVersion',
  [Facet.status]: 'statusVersion',
  [Facet.lifecycle]: 'lifecycleVersion',
};

export interface HistoryParts {
  readonly trace: Trace;
  /** Reports a rare event by name, for coverage. */
  readonly seen: (name: string) => void;
  readonly complain: Complain;
  /** False if the simulation makes clocks jump, which disables the checks of durations. */
  readonly isTimeTrue: boolean;
  /** True if the simulated cluster never has more than one manager. */
  readonly isAlone: boolean;
  /** Called once for each store event, in revision order. */
  readonly noted: (event: StoreEvent) => void;
}

/**
 * Follows the stores of all managers and checks that they apply the same events at the same
 * revisions, across crashes.
 *
 * The rules check each change once, when the first manager applies it.
 */
export class StoreHistory {
  readonly #parts: HistoryParts;
  readonly #rollouts: RolloutRules;
  readonly #rules: TaskRules;
  readonly #causes: CauseRule;
  readonly #jobs: JobRules;
  readonly #order: OrderRules;
  readonly #moves: MoveRules;
  readonly #resources: ResourceRules;
  /** A hash of the store events of each revision, used to compare managers. */
  readonly #digests = new Map<number, string>();
  readonly #followers = new Map<string, Follower>();
  readonly #clusterMs = new Map<string, number>();
  #newest = 0;
  #steps = 0;

  constructor(parts: HistoryParts) {
    const { complain, seen, isTimeTrue } = parts;
    this.#parts = parts;
    this.#rollouts = new RolloutRules(complain, seen, isTimeTrue);
    this.#rules = new TaskRules(complain, (id) => this.#rollouts.maySpareTwo(id));
    this.#jobs = new JobRules(complain, seen);
    this.#causes = new CauseRule(complain);
    this.#order = new OrderRules(complain, seen);
    this.#moves = new MoveRules(complain, seen, isTimeTrue);
    this.#resources = new ResourceRules(complain);
  }

  /**
   * Starts checking the store of a manager that has applied nothing yet. It replaces any earlier
   * manager of that name.
   */
  follow(name: string, manager: Manager): void {
    this.#followers.get(name)?.close();
    this.#noteRevision(this.#followers.get(name));
    this.#clusterMs.delete(name);
    const { complain, trace, seen } = this.#parts;
    const read = (revision: number, events: readonly StoreEvent[]): void => {
      this.#read(name, { revision, term: manager.store.applied.term }, events);
    };
    let steps = 0;
    const restarted = (revision: number): void => {
      const { time } = manager.store.state;
      if (time.steps !== steps) this.#clusterMs.delete(name);
      steps = time.steps;
      if (steps > this.#steps) return this.#stepped(time, revision);
      seen('manager started from a snapshot');
      trace.add(name, `snapshot of revision ${revision}`);
      for (const [other, follower] of this.#followers)
        if (other !== name) this.#noteRevision(follower);
      if (revision <= this.#newest) return;
      complain('R8', `${name} begins with revision ${revision}, ${this.#newest} was applied`);
    };
    this.#followers.set(name, new Follower(manager, { complain, read, restarted }));
  }

  /** Stops checking a manager's store, because the manager now belongs to another cluster. */
  forget(name: string): void {
    this.#followers.get(name)?.close();
    this.#followers.delete(name);
  }

  /**
   * Checks invariant R8: a serving manager has not lost anything that it applied before. A single
   * manager must have every change ever applied.
   */
  checkServing(name: string, view: StoreView): void {
    if (this.#parts.isAlone && view.revision < this.#newest) {
      const { complain } = this.#parts;
      complain('R8', `revision ${view.revision} is served, ${this.#newest} was applied`);
    }
    if (view.clusterMs < (this.#clusterMs.get(name) ?? 0)) {
      this.#parts.complain('R8', 'cluster time went back');
    }
    this.#clusterMs.set(name, view.clusterMs);
  }

  /** Moves the times that the rules remember, when the first manager applies a step of cluster time. */
  #stepped(time: TimeRecord, revision: number): void {
    const { complain, seen, trace, isTimeTrue } = this.#parts;
    const byMs = time.last.toMs - time.fromMs;
    [this.#steps, this.#newest] = [time.steps, Math.max(this.#newest, revision)];
    trace.add('store', `cluster time steps by ${byMs} ms`);
    seen(`cluster time stepped ${byMs < 0 ? 'back' : 'forward'}`);
    if (byMs < 0 && isTimeTrue) complain('R8', 'cluster time went back');
    if (byMs < 0) this.#jobs.steppedBack();
    this.#rollouts.stepped(lastStepMap(time));
    this.#moves.stepped(lastStepMap(time));
  }

  /** A change set that changes no row, such as that of a prune, has a revision but no event. */
  #noteRevision(follower: Follower | undefined): void {
    this.#newest = Math.max(this.#newest, follower?.manager.view.revision ?? 0);
  }

  #read(
    name: string,
    { revision, term }: { readonly revision: number; readonly term: number },
    events: readonly StoreEvent[],
  ): void {
    const hash = createHash('sha256');
    for (const event of events) {
      hash.update(`${event.table} ${event.key} ${event.kind} ${event.facets.join()} `);
      hash.update(JSON.stringify(event.after ?? null));
    }
    const digest = hash.digest('hex').slice(0, 12);
    const known = this.#digests.get(revision);
    if (known !== undefined && known !== digest) {
      this.#parts.complain('R10', `${name} applied revision ${revision} as no other has`);
    }
    if (known !== undefined) return;
    this.#digests.set(revision, digest);
    this.#newest = Math.max(this.#newest, revision);
    this.#causes.note(events);
    this.#jobs.note(events);
    this.#order.note(events);
    this.#moves.note(events, term);
    this.#resources.note(events);
    for (const event of events) {
      this.#rules.note(event);
      this.#rollouts.note(event);
      this.#parts.noted(event);
    }
    this.#rules.endOfSet();
    this.#rollouts.endOfSet();
    const what = events.map(describe).join(', ');
    this.#parts.trace.add('store', `rev ${revision} ${digest} at ${name}: ${what}`);
  }
}

interface FollowerParts {
  readonly complain: Complain;
  /** Called with the store events of each change set. */
  readonly read: (revision: number, events: readonly StoreEvent[]) => void;
  /** Called when a snapshot has replaced the store's state. */
  readonly restarted: (revision: number) => void;
}

/** Reads the events of one manager's store. */
class Follower {
  readonly #parts: FollowerParts;
  readonly #rows = new Map<string, object>();
  readonly #resumed: ResumedWatch;
  readonly manager: Manager;
  readonly close: () => void;

  constructor(manager: Manager, parts: FollowerParts) {
    this.manager = manager;
    this.#parts = parts;
    this.#resumed = new ResumedWatch(manager.store, manager.view.revision, parts.complain);
    const watcher = manager.store.watch(undefined, () => {
      for (let take = watcher.take(); take.kind !== 'empty'; take = watcher.take()) {
        if (take.kind === 'events') this.#read(take.events);
        else this.#restart(manager.view);
      }
    });
    this.close = () => {
      watcher.close();
    };
  }

  /** Rebuilds the checker's copy of the rows from the store's current state, after a snapshot. */
  #restart(view: StoreView): void {
    this.#rows.clear();
    for (const { table } of tables)
      for (const row of table === Table.tasks ? view.tasks() : view.rows(table))
        this.#rows.set(`${table}/${row.id}`, row);
    this.#parts.restarted(view.revision);
    this.#resumed.replaced(view.revision);
  }

  #read(events: readonly StoreEvent[]): void {
    let start = 0;
    while (start < events.length) {
      const revision = events[start]?.revision ?? 0;
      let end = start;
      while (events[end]?.revision === revision) end += 1;
      const set = events.slice(start, end);
      for (const event of set) {
        this.#checkChain(event);
        this.#checkVersions(event);
      }
      this.#parts.read(revision, set);
      start = end;
    }
    this.#resumed.took(events);
  }

  /**
   * Checks invariant S2: each store event's `before` row is the previous event's `after` row, so no
   * event is missing or duplicated.
   */
  #checkChain({ table, key, before, after, revision }: StoreEvent): void {
    const name = `${table}/${key}`;
    if (this.#rows.get(name) !== before) {
      this.#parts.complain('S2', `revision ${revision} does not follow what was seen of ${name}`);
    }
    if (after === undefined) this.#rows.delete(name);
    else this.#rows.set(name, after);
  }

  /**
   * Checks invariant S3: the version of each changed facet (part of a row) is the revision of the
   * change set that changed it.
   */
  #checkVersions({ revision, facets, after, key }: StoreEvent): void {
    if (after === undefined) return;
    for (const facet of facets) {
      const field = versionField[facet];
      const version: unknown = field === undefined ? undefined : Reflect.get(after, field);
      if (typeof version === 'number' && version !== revision && version !== 0) {
        this.#parts.complain('S3', `${field} of ${key} is ${version} at revision ${revision}`);
      }
    }
  }
}

const tableNames = new Map(
  Object.entries(Table).map(([name, table]) => [table, name.slice(0, -1)]),
);

/**
 * Summarises one store event for the trace. For a task it adds the desired state, reported state
 * and node.
 */
function describe({ table, key, kind, facets, before, after }: StoreEvent): string {
  if (table === Table.volumes && after !== undefined) {
    const { home, operation: op } = after;
    const work = op && ` ${op.kind}/${op.state}@${op.toNodeId.slice(0, 4)} ${op.error}`;
    return `${kind} volume ${key} at ${home.nodeName} g${home.generation}${work ?? ''}`;
  }
  const what = `${kind} ${tableNames.get(table)} ${key.slice(0, 6)} [${facets.join()}]`;
  if (table === Table.services) {
    const { lifecycle } = (after ?? before) as ServiceRow;
    return lifecycle === undefined ? what : `${what} "${lifecycle.message}"`;
  }
  if (table !== Table.tasks) return what;
  const task = (after ?? before) as TaskRow;
  return `${what} ${task.desiredState}/${task.reportedState}@${task.nodeId.slice(0, 4)}#${task.slot}`;
}
