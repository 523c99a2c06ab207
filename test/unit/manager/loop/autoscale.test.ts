// Autoscaling through the whole control loop on virtual time, from the nodes' traffic reports to the tasks.
import { routeFindings } from '../../../../manager/reports/problems/routes.ts';
import { conditionOf } from '../../../../manager/stacks/release/rules/condition.ts';
import { FailingRoutes } from '../../../../manager/traffic/failing-routes.ts';
import { describe, expect, onTestFinished, test } from 'vitest';
import { seededRandom } from '../../../../common/pure/random.ts';
import { ScaleDecider } from '../../../../manager/orchestrator/scale/scale.ts';
import { timeAwake } from '../../../../manager/orchestrator/scale/sleep.ts';
import { serviceFindings } from '../../../../manager/reports/problems/services.ts';
import { parseScaleLabels } from '../../../../manager/specs/services/scale-labels.ts';
import { newestLevel } from '../../../../manager/store/levels.ts';
import { createOp } from '../../../../manager/store/ops.ts';
import { replicasOf } from '../../../../manager/store/replicas.ts';
import { isLive, isPlaced, isTerminal } from '../../../../manager/store/task-state.ts';
import { TrafficTable } from '../../../../manager/traffic/traffic-table.ts';
import {
  newCluster,
  newClusterLifecycle,
  newNetwork,
  TaskState,
  newSeenDatabase,
  newVolumeInventory,
  UpdateState,
} from '../../../../proto/gen/objects.ts';
import {
  newClusterSpec,
  newHttpRoute,
  newNetworkAttachmentConfig,
  newNetworkSpec,
} from '../../../../proto/gen/specs.ts';
import { newTrafficReport, newVersionTraffic } from '../../../../proto/gen/traffic.ts';
import { parseServiceSpec } from '../../../lib/deciders/decider-words.ts';
import { allDeciders, LoopBench } from '../../../lib/manager/loop-bench.ts';

const stepMs = 500;

/** The service `web` on two nodes. A load is at once the requests in flight, the requests per second and the CPU use. */
class Rig extends LoopBench {
  traffic = new TrafficTable();
  cpu = { burst: 0, steady: 0, isComplete: true };
  /** The nodes that report. The first takes all requests. */
  reporters = ['n1', 'n2'];
  /** Each count that the service has had, and since which second. */
  history = [];
  seconds = 0;
  /** While false, no task starts and no request is answered. */
  isStarted = true;

  static async start(settings, words = {}) {
    const bench = new Rig();
    const lifecycle = newClusterLifecycle({ level: newestLevel });
    const value = newCluster({ id: 'c', spec: newClusterSpec(), lifecycle });
    bench.rig.fixture.change({ ops: [createOp({ kind: 'cluster', value })] });
    const labels = new Map([['zone', 'b']]);
    for (const id of bench.reporters) bench.rig.node(id, { spec: { labels } });
    const ingress = newNetwork({
      id: 'ingress',
      spec: newNetworkSpec({ name: 'ingress', ingress: true }),
    });
    if (settings.min === 0)
      bench.rig.fixture.change({ ops: [createOp({ kind: 'network', value: ingress })] });
    bench.words = words;
    bench.rig.service('web', bench.specOf(settings));
    bench.elect();
    onTestFinished(() => bench.stop());
    await bench.load(12, 0);
    return bench;
  }

  specOf(settings) {
    const labels = Object.entries(settings).map(([key, one]) => [
      `shoal.scale.${key}`,
      String(one),
    ]);
    const spec = parseServiceSpec(new Map(Object.entries({ replicas: '1', ...this.words })));
    const route = settings.min === 0 ? newHttpRoute() : undefined;
    return { ...spec, route, scaling: parseScaleLabels(new Map(labels)) };
  }

  elect() {
    this.controller = new AbortController();
    const cpu = { read: () => this.cpu };
    this.lead([...allDeciders(), new ScaleDecider({ traffic: this.traffic, cpu })]);
  }

  get row() {
    return this.rig.view.service('web');
  }

  get counts() {
    return this.history.map(({ replicas }) => replicas);
  }

  get reasons() {
    return this.proposer.sets
      .map((set) => set.reason)
      .filter((one) => one.startsWith('autoscaling'));
  }

  /** @param load a number, or a function of the second */
  async load(seconds, load) {
    for (const end = this.seconds + seconds; this.seconds < end; this.seconds += stepMs / 1000) {
      const value = typeof load === 'number' ? load : load(this.seconds);
      await this.clock.advance(stepMs - 50);
      this.cpu = { ...this.cpu, burst: value, steady: value };
      const counts = {
        requests: this.isStarted ? (value * stepMs) / 1000 : 0,
        busyMs: value * stepMs,
        inFlight: value,
      };
      const one = newVersionTraffic({ serviceId: 'web', specVersion: 1, ...counts });
      for (const [index, nodeId] of this.reporters.entries()) {
        const report = newTrafficReport({
          more: true,
          versions: index === 0 && value > 0 ? [one] : [],
        });
        const origin = { nodeId, source: this };
        this.trafficChanged(this.traffic.record(origin, report, this.clock.nowMs()));
      }
      await this.clock.advance(50);
      for (const task of this.rig.tasks('web').filter(isPlaced)) {
        const state = isLive(task) ? TaskState.running : TaskState.shutdown;
        if (this.isStarted && task.reportedState < state && !isTerminal(task))
          this.rig.report(task, state);
      }
      const replicas = replicasOf(this.row);
      if (replicas !== this.counts.at(-1)) this.history.push({ replicas, at: this.seconds });
    }
  }

  problems() {
    const steps = serviceFindings({ view: this.rig.view, nowMs: this.clock.wallMs() });
    for (let step = steps.next(); ; step = steps.next())
      if (step.done) return step.value.map(({ kind, cause }) => `${kind}: ${cause}`);
  }
}

const web = { min: 2, max: 20, requests: 10 };

describe('a tenfold burst', () => {
  test.each([{ requests: 10 }, { rate: 10 }, { cpu: '10%' }])(
    'with %o scales up within 2 s, and down by halves after down-after',
    async (target) => {
      const bench = await Rig.start({ min: 2, max: 20, ...target });
      const { current } = bench.row;
      await bench.load(20, 16);
      expect(bench.counts).toEqual([2]);
      await bench.load(2, 160);
      expect(bench.rig.tasks('web').filter(isLive)).toHaveLength(16);
      await bench.load(30, 160);
      const endedAt = bench.seconds;
      const known = bench.history.length;
      await bench.load(200, 16);
      expect(bench.counts.slice(known)).toEqual([8, 4, 2]);
      const times = [endedAt, ...bench.history.slice(known).map(({ at }) => at)];
      for (const step of [1, 2, 3])
        expect(times[step] - times[step - 1]).toBeGreaterThanOrEqual(60);
      expect(bench.rig.tasks('web').filter(isLive)).toHaveLength(2);
      expect(bench.row).toMatchObject({ current, previous: undefined });
    },
  );

  test('is explained with its figures', async () => {
    const bench = await Rig.start({ ...web, 'down-after': '30s' });
    await bench.load(12, 50);
    await bench.load(50, 7);
    expect(bench.reasons).toEqual([
      'autoscaling starts at 2',
      'autoscaling from 2 to 5 (50 requests in flight, target 10 per replica)',
      'autoscaling from 5 to 3 (at most 7 requests in flight, target 10 per replica)',
    ]);
  });
});

describe('the count does not oscillate', () => {
  const normal = (random) =>
    Math.sqrt(-2 * Math.log(1 - random.unit())) * Math.cos(2 * Math.PI * random.unit());
  /** Requests that arrive at random, as a rate over one report. */
  const poisson = (random, perSecond) => {
    let count = 0;
    for (let at = -Math.log(1 - random.unit()); at < perSecond / 2; count += 1)
      at -= Math.log(1 - random.unit());
    return count * 2;
  };
  const bursts = (every) => (second) => (second % every < 5 ? 120 : 12);
  const loads = {
    'steady, exactly at the target': () => () => 50,
    'steady, around the target': () => (second) => 50 + 4 * Math.sin(second / 30),
    'a burst every 30 s': () => bursts(30),
    'a burst every 55 s': () => bursts(55),
    'a burst every 90 s': () => bursts(90),
    'a burst every 200 s': () => bursts(200),
    'noisy, few requests': (random) => () => poisson(random, 17),
    'noisy, many requests': (random) => () => poisson(random, 102),
    'noisy by a third': (random) => () => Math.max(0, 60 * (1 + normal(random) / 3)),
  };

  // The first ten minutes may find the level. After them, the count may not turn around.
  test.each(Object.keys(loads))('%s', async (name) => {
    const bench = await Rig.start({ min: 1, max: 40, rate: 10 });
    await bench.load(1800, loads[name](seededRandom(7)));
    const late = bench.history.flatMap(({ at, replicas }, index) =>
      at > 600 ? [Math.sign(replicas - bench.counts[index - 1])] : [],
    );
    expect(late).not.toEqual(expect.arrayContaining([1, -1]));
    expect(bench.counts.at(-1)).toBeGreaterThan(1);
  });
});

describe('missing figures', () => {
  test('of one node never scale down, and do not prevent scaling up', async () => {
    const bench = await Rig.start(web);
    bench.reporters = ['n1'];
    await bench.load(5, 80);
    await bench.load(300, 0);
    expect(bench.counts.slice(-1)).toEqual([8]);
    bench.reporters = ['n1', 'n2'];
    await bench.load(75, 0);
    expect(bench.counts.slice(-2)).toEqual([8, 4]);
  });

  test('of CPU use never scale down', async () => {
    const bench = await Rig.start({ max: 20, cpu: '10%' });
    await bench.load(5, 80);
    bench.cpu.isComplete = false;
    await bench.load(300, 0);
    expect(bench.counts).toEqual([1, 8]);
  });

  test('a new leader keeps the count, and waits again', async () => {
    const bench = await Rig.start(web);
    await bench.load(5, 80);
    await bench.load(50, 0);
    await bench.stop();
    bench.traffic = new TrafficTable();
    bench.elect();
    await bench.load(65, 0);
    expect(bench.counts.at(-1)).toBe(8);
    await bench.load(10, 0);
    expect(bench.counts.at(-1)).toBe(4);
  });
});

describe('limits', () => {
  test('no figure passes max, which is a problem until the load has fallen', async () => {
    const bench = await Rig.start(web);
    await bench.load(30, 50_000);
    expect(bench.counts).toEqual([2, 20]);
    expect(bench.problems()).toEqual([
      expect.stringMatching(/^scale-at-maximum: .* of 20 replicas: it reached \d+ requests in fl/),
    ]);
    await bench.load(75, 190);
    expect(bench.problems()).toEqual([]);
    expect(bench.reasons).toHaveLength(4);
  });

  test('replicas that fit on no node are a problem', async () => {
    const bench = await Rig.start(web, { max: '2' });
    await bench.load(90, 80);
    expect(bench.problems()).toEqual([
      expect.stringMatching(/^service-degraded: service web runs 4 of 8 tasks/),
    ]);
  });

  test('new bounds apply at once, and the count is dropped with the labels', async () => {
    const bench = await Rig.start(web);
    await bench.load(5, 80);
    await bench.load(12, 0);
    for (const settings of [{ ...web, max: 5 }, web, { ...web, min: 6 }, {}]) {
      bench.rig.update('web', bench.specOf(settings));
      await bench.load(1, 0);
    }
    expect(bench.counts.slice(-4)).toEqual([8, 5, 6, 1]);
    expect(bench.row.scale).toBeUndefined();
  });

  test('an update lets the count rise, and keeps it from falling', async () => {
    const bench = await Rig.start(web, { parallel: '1', pause: '20s' });
    await bench.load(5, 50);
    bench.words.image = 'web:2';
    bench.rig.update('web', bench.specOf({ ...web, 'down-after': '5s' }));
    await bench.load(3, 200);
    await bench.load(40, 0);
    expect(bench.row.lifecycle.updateState).toBe(UpdateState.updating);
    expect(bench.counts.at(-1)).toBe(20);
    await bench.load(150, 0);
    expect(bench.row.lifecycle.updateState).toBe(UpdateState.completed);
    const live = bench.rig.tasks('web').filter(isLive);
    expect(live.map(({ revision }) => revision.spec.task.container.image)).toEqual([
      'web:2',
      'web:2',
    ]);
  });

  test('an idle service at its minimum needs no timer', async () => {
    const bench = await Rig.start(web);
    bench.rig.nowMs = bench.clock.nowMs();
    const decider = new ScaleDecider({ traffic: bench.traffic });
    expect(bench.rig.ask(decider, 'service/web')).toMatchObject({ sets: [], wakeInMs: undefined });
  });
});

describe('scale to zero', () => {
  const nap = { min: 0, max: 1, idle: '30s' };
  const live = (bench) => bench.rig.tasks('web').filter(isLive);

  test('sleeps after the idle time, without a problem or a timer, and wakes on its last node', async () => {
    const bench = await Rig.start(nap);
    await bench.load(1, 1);
    await bench.load(29, 0);
    const [{ nodeId }] = live(bench);
    await bench.load(3, 0);
    expect([bench.counts, live(bench), bench.problems()]).toEqual([[1, 0], [], []]);
    const decider = new ScaleDecider({ traffic: new TrafficTable() });
    expect(bench.rig.ask(decider, 'service/web')).toMatchObject({ sets: [], wakeInMs: undefined });
    const words = { replicas: '1', constraints: `node.id==${nodeId}` };
    bench.rig.service('other', parseServiceSpec(new Map(Object.entries(words))));
    await bench.load(100, 0);
    expect(bench.rig.tasks('other')).toMatchObject([{ nodeId }]);
    await bench.load(0.5, 1);
    expect(live(bench)).toMatchObject([{ nodeId }]);
    expect(bench.reasons.slice(1)).toEqual([
      'autoscaling from 1 to 0 (asleep after 30 s without requests)',
      'autoscaling from 0 to 1 (woken by a request)',
    ]);
  });

  test('follows a target while awake, and reaches zero only by the idle time', async () => {
    const bench = await Rig.start({ ...nap, max: 4, requests: 10, idle: '5m', 'down-after': '5s' });
    await bench.load(5, 40);
    await bench.load(290, 0);
    expect([Math.max(...bench.counts), Math.min(...bench.counts)]).toEqual([4, 1]);
    await bench.load(15, 0);
    expect(bench.counts.at(-1)).toBe(0);
  });

  test.each([{ requests: 10 }, { rate: 10 }, { cpu: '10%' }])(
    'with %o, the backlog of a wake is not load, and what follows it is',
    async (target) => {
      const bench = await Rig.start({ ...nap, max: 6, ...target });
      await bench.load(40, 0);
      const wokenAt = bench.seconds;
      bench.isStarted = false;
      await bench.load(10, (second) => 10 * (second - wokenAt) + 1);
      bench.isStarted = true;
      await bench.load(25, (second) => Math.max(1, 100 - 20 * (second - wokenAt - 10)));
      expect(bench.counts).toEqual([1, 0, 1]);
      await bench.load(2, 60);
      expect(bench.counts.at(-1)).toBe(6);
    },
  );

  test('load that outlasts the wake scales up within 6 s', async () => {
    const bench = await Rig.start({ ...nap, max: 6, requests: 10 });
    await bench.load(40, 0);
    await bench.load(6, 60);
    expect(bench.counts.at(-1)).toBe(6);
  });

  test('stays awake while another container calls it', async () => {
    const bench = await Rig.start(nap);
    const { current } = bench.row;
    const networks = [newNetworkAttachmentConfig({ target: 'back' })];
    const revision = {
      ...current,
      spec: { ...current.spec, task: { ...current.spec.task, networks } },
    };
    const service = { ...bench.row, current: revision };
    const view = {
      nodes: () => bench.rig.view.nodes(),
      tasksOfService: () => [{ ...live(bench)[0], revision }],
    };
    const restMs = (quietMs) => {
      const time = { nowMs: bench.clock.nowMs(), clusterMs: bench.clock.wallMs() };
      const sources = { traffic: bench.traffic, callers: { quietMs: () => quietMs } };
      return timeAwake({ ...time, ...sources, view, service, idleMs: 5000 }).restMs;
    };
    expect([restMs(0), restMs(5000)]).toEqual([5000, 0]);
  });

  test('stays awake while one node has requests and the other claims none, or one is silent', async () => {
    const bench = await Rig.start(nap);
    await bench.load(100, (second) => (second % 20 === 0 ? 1 : 0));
    bench.reporters = ['n1'];
    await bench.load(100, 0);
    bench.reporters = ['n1', 'n2'];
    await bench.load(28, 0);
    expect(bench.counts).toEqual([1]);
    await bench.load(5, 0);
    expect(bench.counts).toEqual([1, 0]);
  });

  test('stays awake while its container holds a database', async () => {
    const bench = await Rig.start(nap);
    const [{ id: taskId, nodeId }] = live(bench);
    const databases = [newSeenDatabase({ taskId, database: 'SQLite', path: '/app/a.db' })];
    bench.rig.nodeDescription(nodeId, { volumes: newVolumeInventory({ databases }) });
    await bench.load(60, 0);
    expect(bench.counts).toEqual([1]);
  });

  test('an update wakes it, and a task that does not start keeps it awake', async () => {
    const bench = await Rig.start(nap);
    await bench.load(40, 0);
    bench.words.constraints = 'node.id==none';
    bench.rig.update('web', bench.specOf(nap));
    await bench.load(150, 0);
    expect(bench.counts).toEqual([1, 0, 1]);
    expect(bench.problems()).toEqual([expect.stringMatching(/^service-down/)]);
  });

  test('a paused update keeps it awake, because it would wake with the version that failed', async () => {
    const bench = await Rig.start(nap, { image: 'web:1', order: 'start-first' });
    bench.words.image = 'web:2';
    bench.rig.update('web', bench.specOf(nap));
    await bench.clock.advance(100);
    const images = () => live(bench).map(({ revision }) => revision.spec.task.container.image);
    bench.rig.report(live(bench)[images().indexOf('web:2')], TaskState.failed);
    await bench.load(60, 0);
    expect(bench.row.lifecycle.updateState).toBe(UpdateState.paused);
    await bench.load(1, 1);
    expect([bench.counts, images()]).toEqual([[1], ['web:1']]);
  });

  test('wakes beside its per-node volume, although a spread preference favours another node', async () => {
    const bench = await Rig.start(nap, { volumes: 'data', spread: 'node.labels.zone' });
    const [{ nodeId }] = live(bench);
    await bench.load(40, 0);
    bench.rig.node('n3', { spec: { labels: new Map([['zone', 'a']]) } });
    await bench.load(100, 0);
    expect(bench.rig.tasks('web')).toEqual([]);
    await bench.load(1, 1);
    expect(live(bench)).toMatchObject([{ nodeId }]);
  });

  test('a sleeping service is ready for a release, and healthy for its dependents', async () => {
    const bench = await Rig.start(nap);
    await bench.load(40, 0);
    const watch = { sinceRevision: 0, nowMs: bench.clock.wallMs() };
    expect(conditionOf(bench.rig.view, bench.row, watch).state).toBe('ready');
    const labels = new Map([['shoal.depends-on', 'web:healthy']]);
    bench.rig.service('other', { ...parseServiceSpec(new Map([['replicas', '1']])), labels });
    await bench.load(1, 0);
    expect(bench.rig.tasks('other').filter(isPlaced)).toHaveLength(1);
  });

  test('requests that waited in vain are a problem for a minute', async () => {
    const { rig, traffic, clock } = await Rig.start(nap);
    const failing = new FailingRoutes(traffic);
    const versions = [newVersionTraffic({ serviceId: 'web', requests: 3, errors: 3 })];
    traffic.record({ nodeId: 'n1', source: {} }, newTrafficReport({ versions }), clock.nowMs());
    failing.note(rig.view, versions[0], clock.nowMs());
    const causes = (laterMs) => {
      const failingRoutes = failing.list(rig.view, clock.nowMs() + laterMs);
      return routeFindings({ view: rig.view, nowMs: 0, failingRoutes }).map(({ cause }) => cause);
    };
    expect([causes(1_000), causes(61_000)]).toEqual([
      ['service web was not ready for 3 waiting requests in the last minute'],
      [],
    ]);
  });
});
