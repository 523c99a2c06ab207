// Shows that drains and rebalances never lower the number of running replicas, whatever happens in between, and that a rebalance plan is
// even, minimal and within the placement rules.
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { runSteps } from '../../../../common/pure/steps.ts';
import { rebalanceChange } from '../../../../manager/controlapi/moves/move-control.ts';
import { isRebalancing } from '../../../../manager/orchestrator/rebalance/movable.ts';
import { newestLevel } from '../../../../manager/store/levels.ts';
import { isLive } from '../../../../manager/store/task-state.ts';
import {
  newCluster,
  newClusterLifecycle,
  NodeState,
  Table,
  TaskState,
} from '../../../../proto/gen/objects.ts';
import { NodeAvailability } from '../../../../proto/gen/specs.ts';
import { createOp, deleteOp } from '../../../../manager/store/ops.ts';
import {
  action,
  calmDown,
  checkLiveness,
  newWorld,
  obey,
  perform,
} from '../../../lib/deciders/decider-history.ts';
import { startRebalance } from '../../../lib/deciders/decider-moves.ts';
import { DeciderRig } from '../../../lib/deciders/decider-rig.ts';
import { parseCommand, parseServiceSpec } from '../../../lib/deciders/decider-words.ts';
import { allDeciders } from '../../../lib/manager/loop-bench.ts';
import { MoveRules } from '../../../sim/checks/move-rules.ts';

const lifecycle = newClusterLifecycle({ level: newestLevel });

/** Runs the deciders and moves each task to its desired state, `rounds` times. */
function work(rig: DeciderRig, rounds: number): void {
  for (let round = 0; round < rounds; round += 1) {
    rig.converge(allDeciders());
    for (const task of Array.from(rig.view.tasks())) obey(rig, task);
  }
}

/** Returns a function that checks the changes since its last call against the simulator's rule T12. */
function watchMoves(rig: DeciderRig, seen: Set<string>): () => void {
  const complain = (_, detail) => expect.fail(detail);
  const rules = new MoveRules(complain, (name) => seen.add(name), true);
  const watcher = rig.fixture.store.watch(undefined, () => undefined);
  return () => {
    for (let take = watcher.take(); take.kind === 'events'; take = watcher.take())
      for (const set of Map.groupBy(take.events, ({ revision }) => revision).values())
        rules.note(set, 1);
  };
}

test('a move never stops a replica early, a slot has at most two tasks, and all moves end', async () => {
  const seen = new Set<string>();
  const step = fc.oneof(
    { weight: 6, arbitrary: action },
    { weight: 2, arbitrary: fc.constantFrom('work', 'work', 'rebalance') },
    { weight: 1, arbitrary: fc.tuple(fc.constantFrom('n1', 'n2', 'n3'), fc.boolean()) },
    {
      weight: 1,
      arbitrary: fc.record({ node: fc.constantFrom('n1', 'n2', 'n3'), isSuspect: fc.boolean() }),
    },
  );
  await fc.assert(
    fc.property(fc.array(step, { minLength: 30, maxLength: 100 }), (steps) => {
      const rig = new DeciderRig();
      const check = watchMoves(rig, seen);
      newWorld(rig);
      rig.nodeSpec('n3', { availability: NodeAvailability.pause });
      work(rig, 1);
      rig.nodeSpec('n3', { availability: NodeAvailability.active });
      for (const one of steps) {
        if (one === 'work') work(rig, 1);
        else if (one === 'rebalance') startRebalance(rig, []);
        else if ('isSuspect' in one)
          rig.nodeState(
            one.node,
            NodeState[one.isSuspect ? 'nodeDown' : 'nodeReady'],
            one.isSuspect,
          );
        else if (!Array.isArray(one)) perform(rig, one);
        else rig.nodeSpec(one[0], { availability: NodeAvailability[one[1] ? 'drain' : 'active'] });
        check();
        const live = [...rig.view.tasks()].filter((task) => isLive(task) && task.slot > 0);
        for (const tasks of Map.groupBy(live, (task) => task.serviceId + task.slot).values())
          expect(tasks.length).toBeLessThanOrEqual(2);
      }
      calmDown(rig);
      check();
      checkLiveness(rig);
      expect(rig.view.services().filter(isRebalancing)).toEqual([]);
      expect([...rig.view.tasks()].filter((task) => isLive(task) && task.move)).toEqual([]);
      const web = rig.tasks('web').filter(isLive);
      expect(new Set(web.map(({ slot }) => slot)).size).toBe(web.length);
    }),
    { numRuns: 40 },
  );
  expect([...seen]).toEqual(
    expect.arrayContaining([
      'drain: the replacement ran first',
      'rebalance completed',
      'a stand-in started',
    ]),
  );
});

/** Runs the services on `old` nodes, then adds `added` nodes. Nodes alternate between the zones 0 and 1. */
function grownCluster(services: readonly string[], old: number, added: number): DeciderRig {
  const rig = new DeciderRig();
  const cluster = newCluster({ id: 'cluster', lifecycle });
  rig.fixture.change({ ops: [createOp({ kind: 'cluster', value: cluster })] });
  const addNode = (at: number) =>
    rig.node(`n${at}`, { spec: { labels: new Map([['zone', String(at % 2)]]) } });
  for (let at = 0; at < old; at += 1) addNode(at);
  for (const [at, words] of services.entries())
    rig.service(`s${at}`, parseServiceSpec(parseCommand(`service ${words}`).options));
  work(rig, 1);
  for (let at = old; at < old + added; at += 1) addNode(at);
  work(rig, 1);
  return rig;
}

function counts(rig: DeciderRig, service: string, groupOf = (nodeId: string) => nodeId): number[] {
  const running = rig.tasks(service).filter((task) => task.reportedState === TaskState.running);
  const groups = new Set(rig.view.nodes().map(({ id }) => groupOf(id)));
  return [...groups].map((key) => running.filter(({ nodeId }) => groupOf(nodeId) === key).length);
}

function rebalance(rig: DeciderRig) {
  const { Moves } = runSteps(rebalanceChange(rig.view, [], rig.fixture.wallMs)).result;
  startRebalance(rig, []);
  work(rig, Moves.length + 2);
  return Moves;
}

test('a plan stays sound when the store changes after any of its steps', () => {
  for (let before = 1, isDone = false; !isDone; before += 1) {
    const rig = grownCluster(['replicas=4', 'replicas=4'], 1, 1);
    const expected = runSteps(rebalanceChange(rig.view, [], rig.fixture.wallMs));
    const steps = rebalanceChange(rig.view, [], rig.fixture.wallMs);
    for (let step = 0; step < before; step += 1) isDone ||= steps.next().done === true;
    if (isDone) expect(before).toBeGreaterThan(expected.result.Moves.length);
    else {
      rig.nodeDescription('n0', { hostname: 'renamed' });
      rig.node('n9');
      rig.scale('s0', 1);
      rig.fixture.change({ ops: [deleteOp(Table.services, 's1')] });
      work(rig, 1);
      const { result, reads, ops } = runSteps(steps);
      expect(result).toEqual(expected.result);
      // The services have changed, so the store refuses the plan and the API makes another.
      expect(rig.fixture.apply({ reads, ops }).outcome.kind).toBe('refused');
    }
  }
});

const nodeCount = fc.integer({ min: 1, max: 3 });

test('a rebalance evens a service out with the fewest moves', async () => {
  await fc.assert(
    fc.property(fc.integer({ min: 2, max: 14 }), nodeCount, nodeCount, (replicas, old, added) => {
      const rig = grownCluster([`replicas=${replicas}`], old, added);
      // The fullest nodes keep the remainder, and every task above a node's share has to move.
      const before = counts(rig, 's0').toSorted((left, right) => right - left);
      const share = (at: number) => Math.ceil((replicas - at) / before.length);
      const fewest = before.reduce((sum, count, at) => sum + Math.max(0, count - share(at)), 0);
      expect(rebalance(rig)).toHaveLength(fewest);
      const after = counts(rig, 's0');
      expect(Math.max(...after) - Math.min(...after)).toBeLessThanOrEqual(1);
      expect(rebalance(rig)).toEqual([]);
    }),
    { numRuns: 25 },
  );
});

test('the scheduler accepts every planned move, and no spread over zones gets worse', async () => {
  const rules = ['', 'max=2', 'cpus=1', 'ports=host:80:80', 'constraints=node.labels.zone==0'];
  const service = fc
    .tuple(fc.integer({ min: 1, max: 6 }), fc.constantFrom(...rules), fc.boolean())
    .map(
      ([replicas, rule, isZoned]) =>
        `replicas=${replicas} order=start-first ${rule} ${isZoned ? 'spread=node.labels.zone' : ''}`,
    );
  const services = fc.array(service, { minLength: 1, maxLength: 4 });
  await fc.assert(
    fc.property(services, nodeCount, nodeCount, (specs, old, added) => {
      const rig = grownCluster(specs, old, added);
      const skews = () =>
        specs.map((words, at) => {
          const [one = 0, other = 0] = counts(rig, `s${at}`, (id) => `${Number(id[1]) % 2}`);
          return words.includes('spread') ? Math.abs(one - other) : 0;
        });
      const before = skews();
      const moves = rebalance(rig);
      for (const { Service, Slot, To } of moves) {
        const live = rig.tasks(Service).filter((task) => task.slot === Slot && isLive(task));
        expect(live).toMatchObject([{ nodeId: To, reportedState: TaskState.running }]);
      }
      for (const [at, skew] of skews().entries()) expect(skew).toBeLessThanOrEqual(before[at] ?? 0);
    }),
    { numRuns: 40 },
  );
});
