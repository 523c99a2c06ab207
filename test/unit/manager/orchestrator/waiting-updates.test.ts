// Shows that updates keep their order, the per-node limit and an even spread, and make progress, while tasks are pending or nodes are short.
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { deadlines } from '../../../../manager/deadlines.ts';
import { Allocator } from '../../../../manager/allocator/allocator.ts';
import { GlobalDecider } from '../../../../manager/orchestrator/global/global.ts';
import { MoveDecider } from '../../../../manager/orchestrator/move/move.ts';
import { ReaperDecider } from '../../../../manager/orchestrator/reaper/reaper.ts';
import { ReplicatedDecider } from '../../../../manager/orchestrator/replicated/replicated.ts';
import { RestartDecider } from '../../../../manager/orchestrator/restart/restart.ts';
import { UpdateDecider } from '../../../../manager/orchestrator/update/update.ts';
import { hasRoom } from '../../../../manager/scheduler/has-room.ts';
import { NodeIndex } from '../../../../manager/scheduler/node-index.ts';
import { Scheduler } from '../../../../manager/scheduler/scheduler.ts';
import { buildIndex } from '../../../../manager/store/decider.ts';
import type { TaskRow } from '../../../../manager/store/rows.ts';
import { isPlaced, isTerminal, isUnplaced } from '../../../../manager/store/task-state.ts';
import { TaskState, UpdateState } from '../../../../proto/gen/objects.ts';
import { NodeAvailability } from '../../../../proto/gen/specs.ts';
import { DeciderRig } from '../../../lib/deciders/decider-rig.ts';
import { parseServiceSpec } from '../../../lib/deciders/decider-words.ts';

type Words = Readonly<Record<string, string | number>>;

/** The updater comes before the scheduler, so it sees every task before that is placed. */
const deciders = [
  new UpdateDecider(hasRoom),
  new ReplicatedDecider(),
  new GlobalDecider(),
  new RestartDecider(),
  new MoveDecider(),
  new ReaperDecider(),
  new Allocator(),
  new Scheduler(),
];

/** Three service settings that each allow only one task per node. */
const onePerNode: readonly Words[] = [{ max: 1 }, { ports: 'host:8080:80' }, { cpus: 3 }];

/** One service on nodes that start a task in one second and stop it in `stopSeconds`. */
class Cluster {
  readonly rig = new DeciderRig();
  stopSeconds = 5;
  /** The extreme task counts observed since the last change of the service spec. */
  mostInSlot = 0;
  mostOnNode = 0;
  fewestServing = Infinity;
  #words: Words = {};
  readonly #stopping = new Map<string, number>();
  readonly #index = new NodeIndex();
  readonly #watcher;

  constructor(nodes: number, words: Words, prepare?: (rig: DeciderRig) => void) {
    for (let node = 1; node <= nodes; node += 1) this.rig.node(`n${node}`);
    prepare?.(this.rig);
    buildIndex(this.#index, this.rig.view);
    this.#watcher = this.rig.fixture.store.watch(undefined, () => undefined);
    this.rig.service('web', this.#spec({ image: 'old', parallel: 1, monitor: '1s', ...words }));
    this.run(2);
  }

  get state(): UpdateState | undefined {
    return this.rig.view.service('web' as never)?.lifecycle?.updateState;
  }

  get running(): readonly TaskRow[] {
    return this.rig.tasks('web').filter((task) => task.reportedState === TaskState.running);
  }

  get images(): readonly (string | undefined)[] {
    return this.running.map(({ revision }) => revision.spec.task?.container?.image);
  }

  get spread(): readonly number[] {
    const counts = Map.groupBy(this.running, ({ nodeId }) => nodeId);
    return this.rig.view.nodes().map(({ id }) => counts.get(id)?.length ?? 0);
  }

  get facts() {
    const { images, spread, state, mostInSlot, mostOnNode, fewestServing } = this;
    return { images, spread, state, mostInSlot, mostOnNode, fewestServing };
  }

  update(words: Words | 'rollback'): this {
    this.rig.update('web', words === 'rollback' ? words : this.#spec(words));
    [this.mostInSlot, this.mostOnNode, this.fewestServing] = [0, 0, Infinity];
    return this;
  }

  run(seconds: number): this {
    for (let second = 0; second < seconds; second += 1) {
      this.rig.converge(deciders);
      this.#expectIndexFollows();
      this.rig.advance(1000);
      for (const task of this.rig.tasks('web')) this.#obey(task);
      const { running } = this;
      const serving = running.filter(({ desiredState }) => desiredState === TaskState.running);
      const slots = Map.groupBy(running, ({ slot, nodeId }) => slot || nodeId);
      this.mostInSlot = Math.max(this.mostInSlot, ...[...slots.values()].map((of) => of.length));
      this.mostOnNode = Math.max(this.mostOnNode, ...this.spread);
      this.fewestServing = Math.min(this.fewestServing, serving.length);
    }
    return this;
  }

  #spec(words: Words) {
    this.#words = { ...this.#words, ...words };
    const entries = Object.entries(this.#words);
    return parseServiceSpec(new Map(entries.map(([name, value]) => [name, String(value)])));
  }

  #obey(task: TaskRow): void {
    if (!isPlaced(task) || isTerminal(task)) return;
    if (task.desiredState <= TaskState.running) {
      if (task.desiredState > task.reportedState) this.rig.report(task, task.desiredState);
      return;
    }
    const seconds = (this.#stopping.get(task.id) ?? 0) + 1;
    this.#stopping.set(task.id, seconds);
    if (seconds >= this.stopSeconds) this.rig.report(task, TaskState.shutdown);
  }

  #expectIndexFollows(): void {
    const take = this.#watcher.take();
    if (take.kind !== 'events' || take.events.length === 0) return;
    for (const event of take.events) this.#index.follow(event);
    const fresh = NodeIndex.of(this.rig.view);
    for (const { id } of this.rig.view.nodes())
      expect(this.#index.vacancies.on(id)).toEqual(fresh.vacancies.on(id));
    expect([...this.#index.inOrderFor('web')]).toEqual([...fresh.inOrderFor('web')]);
  }
}

describe('a start-first update that waits for room', () => {
  test.each([...onePerNode, { mode: 'global', ports: 'host:8080:80' }])(
    'stops the old task first once the order is changed (%o)',
    (limit) => {
      const cluster = new Cluster(1, { ...limit, order: 'start-first' });
      expect(cluster.update({ image: 'new' }).run(10).images).toEqual(['old']);
      cluster.update({ order: 'stop-first' }).run(15);
      expect(cluster.facts).toMatchObject({ images: ['new'], mostInSlot: 1 });
      expect(cluster.state).toBe(UpdateState.completed);
    },
  );

  test('keeps to the parallelism that comes with the new order', () => {
    const cluster = new Cluster(3, { replicas: 3, max: 1, order: 'start-first', parallel: 3 });
    cluster.update({ image: 'new' }).run(5);
    cluster.update({ order: 'stop-first', parallel: 1 }).run(30);
    expect(cluster.facts).toMatchObject({ images: ['new', 'new', 'new'], fewestServing: 2 });
  });

  test('is rolled back without a restart', () => {
    const cluster = new Cluster(1, { max: 1, order: 'stop-first' });
    const before = cluster.running;
    cluster.update({ image: 'new', order: 'start-first' }).run(5).update('rollback').run(5);
    expect(cluster.running).toEqual(before);
    expect(cluster.state).toBe(UpdateState.rollbackCompleted);
  });
});

test('an update that waits for its image replaces pending tasks one at a time, and no other', () => {
  const cluster = new Cluster(1, { replicas: 4, max: 1, order: 'stop-first' });
  const missing = () => ({ hasFailed: false, text: 'image new on n1' });
  const images = { ofUpdate: missing, missing, declaredPaths: () => new Map() };
  const fetching = [new UpdateDecider(hasRoom, undefined, images), ...deciders.slice(1)];
  const { rig } = cluster.update({ image: 'new', max: 4 });
  const updated = () => rig.tasks('web').filter((task) => task.byUpdate);
  for (const count of [1, 2, 3, 3]) {
    rig.converge(fetching);
    expect(updated()).toHaveLength(count);
    for (const task of updated()) rig.report(task, TaskState.running);
    rig.advance(1000);
  }
  expect(cluster.run(30).images).toEqual(['new', 'new', 'new', 'new']);
});

test('a task that is being stopped counts against the limit of its node', () => {
  const cluster = new Cluster(3, { replicas: 2, max: 1, order: 'start-first' });
  cluster.update({ image: 'new' }).run(20);
  expect(cluster.facts).toMatchObject({ images: ['new', 'new'], mostOnNode: 1 });
});

test.each([1, 2, 4, 0])('a start-first update with parallelism %d keeps 2/2/2', (parallel) => {
  const cluster = new Cluster(3, { replicas: 6, order: 'start-first', parallel });
  for (const image of ['second', 'third']) {
    cluster.update({ image }).run(20);
    expect(cluster.facts).toMatchObject({ spread: [2, 2, 2], state: UpdateState.completed });
  }
});

test('a task that waits for its restart delay leaves a drained node at once, and keeps the delay', () => {
  const cluster = new Cluster(2, { delay: '20s' });
  for (const task of cluster.running) cluster.rig.report(task, TaskState.failed);
  cluster.run(5).rig.nodeSpec('n1', { availability: NodeAvailability.drain });
  expect(cluster.run(14).rig.tasks('web').slice(1)).toMatchObject([
    { nodeId: 'n1', reportedState: TaskState.shutdown },
    { nodeId: 'n2', reportedState: TaskState.ready },
  ]);
  expect(cluster.run(2).spread).toEqual([0, 1]);
});

describe('a pending task', () => {
  test.each(onePerNode)('does not hold up the replicas that run (%o)', (limit) => {
    const cluster = new Cluster(3, { ...limit, replicas: 5 });
    cluster.rig.nodeSpec('n1', { availability: NodeAvailability.drain });
    // The drain first waits in vain for a replacement.
    cluster.run(1).rig.advance(deadlines.drainReplacementMs);
    cluster.run(6).update({ image: 'new' }).run(35);
    expect(cluster.facts).toMatchObject({
      images: ['new', 'new'],
      fewestServing: 1,
      mostOnNode: 1,
    });
    expect(cluster.state).toBe(UpdateState.updating);
    expect(cluster.update('rollback').run(35).images).toEqual(['old', 'old']);
  });

  test('of a global service does not hold up other nodes', () => {
    const cluster = new Cluster(3, { mode: 'global', cpus: 2 }, (rig) => {
      rig.nodeDescription('n1', { nanoCpus: 1e9 });
    });
    cluster.update({ image: 'new' }).run(30);
    expect(cluster.facts).toMatchObject({ images: ['new', 'new'], fewestServing: 1 });
  });

  test.each([
    [{ cpus: '3' }, { replicas: '3' }],
    [{ cpus: '3' }, { mode: 'global' }],
    [{ cpus: '3', mode: 'global' }, {}],
    [{ ports: 'host:8080:80' }, { replicas: '3' }],
  ])(
    'of another service does not take the room of a replica that is updated or fails (%o, %o)',
    (need, mode) => {
      const cluster = new Cluster(3, { replicas: 3, ...need });
      const { rig } = cluster;
      rig.service('rival', parseServiceSpec(new Map(Object.entries({ ...need, ...mode }))));
      const run = () => {
        for (let second = 0; second < 30; second += 1) {
          rig.settle(new Scheduler(), 'service/rival');
          cluster.run(1);
        }
      };
      cluster.run(1).update({ image: 'new' });
      run();
      expect(cluster.images).toEqual(['new', 'new', 'new']);
      for (const task of cluster.running) rig.report(task, TaskState.failed);
      run();
      expect(cluster.images).toEqual(['new', 'new', 'new']);
      expect(rig.tasks('rival').filter(isPlaced)).toEqual([]);
    },
  );

  test.each([{ cpus: 9 }, { constraints: 'node.id==none' }])(
    'that fits nowhere costs one replica, however often the update is tried (%o)',
    (impossible) => {
      const cluster = new Cluster(3, { replicas: 3 });
      for (const image of ['a', 'b', 'c']) cluster.update({ ...impossible, image }).run(20);
      expect(cluster.images).toEqual(['old', 'old']);
    },
  );
});

const history = fc.record({
  nodes: fc.integer({ min: 1, max: 4 }),
  replicas: fc.integer({ min: 1, max: 5 }),
  limit: fc.constantFrom(...onePerNode, { max: 2 }, { mode: 'global', cpus: 3 }),
  stopSeconds: fc.constantFrom(1, 5),
  changes: fc.array(
    fc.record({
      words: fc.record({
        image: fc.constantFrom('old', 'a', 'b'),
        order: fc.constantFrom('start-first', 'stop-first'),
        parallel: fc.integer({ min: 1, max: 3 }),
      }),
      kind: fc.constantFrom('update', 'update', 'update', 'rollback', 'drain'),
      seconds: fc.integer({ min: 1, max: 8 }),
    }),
    { minLength: 1, maxLength: 4 },
  ),
});

test('after any history, a stop-first update keeps order, limit and parallelism and reaches every task', async () => {
  await fc.assert(
    fc.property(history, ({ nodes, replicas, limit, stopSeconds, changes }) => {
      const cluster = new Cluster(nodes, { ...limit, replicas });
      cluster.stopSeconds = stopSeconds;
      const perNode = Number(limit['max'] ?? 1);
      let open = nodes;
      for (const [index, { kind, words, seconds }] of changes.entries()) {
        cluster.update(kind === 'rollback' && index > 0 ? kind : words);
        if (kind === 'drain' && open > 1) {
          cluster.rig.nodeSpec(`n${open}`, { availability: NodeAvailability.drain });
          open -= 1;
        }
        expect(cluster.run(seconds).mostOnNode).toBeLessThanOrEqual(perNode);
      }
      const image = changes.at(-1)?.words.image ?? '';
      const wasDouble = new Set(cluster.running.map(({ slot, nodeId }) => slot || nodeId));
      const mostInSlot = wasDouble.size < cluster.running.length ? 2 : 1;
      cluster.update({ image, order: 'stop-first', parallel: 1 }).run(60);
      const fitting = 'mode' in limit ? open : Math.min(replicas, open * perNode);
      expect(cluster.images).toEqual(Array.from({ length: fitting }, () => image));
      expect(cluster.mostInSlot).toBeLessThanOrEqual(mostInSlot);
      expect(cluster.mostOnNode).toBeLessThanOrEqual(perNode);
      if (!cluster.rig.tasks('web').some(isUnplaced))
        expect([UpdateState.updating, UpdateState.rollbackStarted]).not.toContain(cluster.state);

      cluster.update({ image: 'last' }).run(60);
      expect(cluster.images).toEqual(Array.from({ length: fitting }, () => 'last'));
      expect(cluster.facts).toMatchObject({ mostInSlot: 1, fewestServing: fitting - 1 });
    }),
    { numRuns: 60 },
  );
});
