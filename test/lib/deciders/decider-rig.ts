import { expect } from 'vitest';
import type { Decider, Draft } from '../../../manager/store/decider.ts';
import type { TaskRow } from '../../../manager/store/rows.ts';
import { stampIds } from '../../../manager/loop/stamp.ts';
import { RowBudget } from '../../../manager/loop/row-budget.ts';
import { Capability } from '../../../common/pure/cluster/capabilities.ts';
import { seededRandom, type Random } from '../../../common/pure/random.ts';
import { jobAfterDeploy } from '../../../manager/controlapi/services/job.ts';
import { statusOps } from '../../../manager/controlapi/services/update.ts';
import { requestedRollback } from '../../../manager/orchestrator/update/update-status.ts';
import { newestLevel } from '../../../manager/store/levels.ts';
import { putOp } from '../../../manager/store/ops.ts';
import {
  Facet,
  newNodeDescription,
  newNodeLifecycle,
  newNodeStatus,
  newTaskDesired,
  newTaskStatus,
  NodeState,
  Table,
  type NodeDescription,
  type TaskState,
} from '../../../proto/gen/objects.ts';
import {
  newNodeSpec,
  newServiceSpec,
  type NodeRole,
  type NodeSpec,
  type ServiceSpec,
} from '../../../proto/gen/specs.ts';
import { StoreFixture } from '../manager/store-fixture.ts';

/**
 * The result of one call of a decider: its change sets, its wake-up delay, and whether more work
 * remains.
 */
export interface DecidedCall {
  readonly sets: readonly Draft[];
  readonly wakeInMs: number | undefined;
  readonly more: boolean;
}

/**
 * Runs deciders step by step against a real store, and asserts the contract that every decider must
 * keep.
 */
export class DeciderRig {
  readonly fixture = new StoreFixture();
  nowMs = 1000;
  readonly #random: Random;

  constructor(seed = 1) {
    this.#random = seededRandom(seed);
  }

  get view(): StoreFixture['view'] {
    return this.fixture.view;
  }

  /** Advances both the monotonic clock and the wall clock by `byMs`. */
  advance(byMs: number): void {
    this.nowMs += byMs;
    this.fixture.wallMs += byMs;
  }

  /**
   * Calls a decider once without applying its change sets. Placeholders in the sets are replaced by
   * ids.
   */
  ask(decider: Decider, key: string, rows = 1_000_000): DecidedCall {
    const time = { nowMs: this.nowMs, clusterMs: this.fixture.wallMs };
    const decision = decider.decide(this.view, key, time, new RowBudget(rows));
    const { wakeAtMs } = decision;
    return {
      sets: [...stampIds(decision.sets, this.#random)],
      wakeInMs: wakeAtMs === undefined ? undefined : wakeAtMs - this.nowMs,
      more: decision.more,
    };
  }

  /** Applies change sets to the store, and throws if the store refuses one. */
  apply(sets: readonly Draft[]): void {
    for (const draft of sets) this.fixture.change(draft);
  }

  /** Applies the change set unless a row that it depends on has changed since the decision. */
  try(draft: Draft): boolean {
    return this.fixture.apply(draft).outcome.kind === 'done';
  }

  /**
   * Decides and applies until the decider has nothing to do, and returns all change sets.
   * @throws if the decider does not converge within the call limit
   */
  settle(decider: Decider, key: string, rows?: number): readonly Draft[] {
    const sets: Draft[] = [];
    for (let calls = 0; calls < 1000; calls += 1) {
      const call = this.ask(decider, key, rows);
      this.apply(call.sets);
      sets.push(...call.sets);
      if (call.sets.length === 0 && !call.more) return sets;
    }
    throw new Error(`${decider.name} does not come to rest for ${key}`);
  }

  /**
   * Calls a decider and applies its change sets, then asserts that a second call finds nothing to
   * do.
   */
  settleAtOnce(decider: Decider, key: string): DecidedCall {
    const call = this.ask(decider, key);
    this.apply(call.sets);
    if (!call.more) expect(this.ask(decider, key).sets).toEqual([]);
    return call;
  }

  /** Runs the deciders over all their keys until none has anything to do. */
  converge(deciders: readonly Decider[]): void {
    for (let rounds = 0; rounds < 100; rounds += 1) {
      let sets = 0;
      for (const decider of deciders) {
        const keys = [...decider.allKeys(this.view)].flat();
        for (const key of keys) sets += this.settle(decider, key).length;
      }
      if (sets === 0) return;
    }
    throw new Error('the deciders do not come to rest together');
  }

  /** Stores a node that by default is ready and active, and has an available engine. */
  node(id: string, options: NodeOptions = {}): void {
    const { state = NodeState.nodeReady, spec = {}, description = {}, address = '' } = options;
    this.fixture.node(id, {
      spec: newNodeSpec({ name: id, ...spec }),
      status: newNodeStatus({
        state,
        address,
        description: newNodeDescription({
          hostname: id,
          engineAvailable: true,
          capabilities: Object.values(Capability),
          levelMax: newestLevel,
          paths: { tested: true, silentTunnels: [], faults: [] },
          nanoCpus: 4_000_000_000,
          memoryBytes: 1024 * 1024 * 1024,
          ...description,
        }),
      }),
    });
  }

  nodeState(id: string, state: NodeState, mayReturn = false): void {
    const status = this.view.node(id as never)?.status ?? newNodeStatus();
    this.fixture.change({ ops: [putValueOp(Table.nodes, id, { ...status, state, mayReturn })] });
  }

  nodeDescription(id: string, change: Partial<NodeDescription>): void {
    const status = this.view.node(id as never)?.status ?? newNodeStatus();
    const description = newNodeDescription({ ...status.description, ...change });
    this.fixture.change({ ops: [putValueOp(Table.nodes, id, { ...status, description })] });
  }

  nodeRole(id: string, role: NodeRole): void {
    const lifecycle = this.view.node(id as never)?.lifecycle ?? newNodeLifecycle();
    const home = { table: Table.nodes, key: id, facet: Facet.lifecycle };
    const value = { ...lifecycle, role };
    this.fixture.change({ ops: [putOp(home, { kind: 'nodeLifecycle', value })] });
  }

  nodeSpec(id: string, change: Partial<NodeSpec>): void {
    const spec = this.view.node(id as never)?.spec ?? newNodeSpec();
    const home = { table: Table.nodes, key: id, facet: Facet.spec };
    this.fixture.change({
      ops: [putOp(home, { kind: 'nodeSpec', value: { ...spec, ...change } })],
    });
  }

  service(id: string, spec: Partial<ServiceSpec>): void {
    const whole = newServiceSpec({ name: id, ...spec });
    this.fixture.service(id, { spec: whole, job: jobAfterDeploy(whole) });
  }

  /**
   * Updates or rolls back a service's spec as a user would, which clears the previous update
   * status.
   */
  update(id: string, spec: Partial<ServiceSpec> | 'rollback'): void {
    const row = this.view.service(id as never);
    if (row === undefined) throw new Error(`no such service: ${id}`);
    const isBack = spec === 'rollback';
    const value = isBack ? row.previous?.spec : newServiceSpec({ name: id, ...spec });
    if (value === undefined) throw new Error(`${id} has no previous spec`);
    const home = { table: Table.services, key: id };
    const lifecycle = { ...home, facet: Facet.lifecycle };
    const status =
      isBack && row.job === undefined
        ? [putOp(lifecycle, { kind: 'serviceLifecycle', value: requestedRollback(row) })]
        : statusOps(row, value);
    this.fixture.change({
      ops: [putOp({ ...home, facet: Facet.spec }, { kind: 'serviceSpec', value }), ...status],
    });
  }

  scale(id: string, replicas: number): void {
    const spec = this.view.service(id as never)?.current.spec ?? newServiceSpec();
    const mode = { mode: { kind: 'replicated', value: { replicas } } } as const;
    const home = { table: Table.services, key: id, facet: Facet.spec };
    this.fixture.change({
      ops: [putOp(home, { kind: 'serviceSpec', value: { ...spec, mode } })],
    });
  }

  /** Stores `state` as the task's status, as if its node had reported it. */
  report(task: TaskRow, state: TaskState, error = ''): void {
    const home = { table: Table.tasks, key: task.id, facet: Facet.status };
    const value = newTaskStatus({ state, error, appliedAtMs: this.fixture.wallMs });
    this.fixture.change({ ops: [putOp(home, { kind: 'taskStatus', value })] });
  }

  desire(task: TaskRow, state: TaskState): void {
    const home = { table: Table.tasks, key: task.id, facet: Facet.desired };
    const value = newTaskDesired({ state });
    this.fixture.change({ ops: [putOp(home, { kind: 'taskDesired', value })] });
  }

  /** The tasks of a service, sorted by slot and then by creation time. */
  tasks(serviceId: string): readonly TaskRow[] {
    return this.view
      .tasksOfService(serviceId as never)
      .toSorted((left, right) => left.slot - right.slot || left.createdAtMs - right.createdAtMs);
  }
}

export interface NodeOptions {
  readonly state?: NodeState;
  readonly spec?: Partial<NodeSpec>;
  readonly description?: Partial<NodeDescription>;
  readonly address?: string;
}

function putValueOp(
  table: Table,
  key: string,
  value: ReturnType<typeof newNodeStatus>,
): ReturnType<typeof putOp> {
  return putOp({ table, key, facet: Facet.status }, { kind: 'nodeStatus', value });
}
