// The traffic of routes, from a node's meter through its manager to a second manager.
import { describe, expect, onTestFinished, test } from 'vitest';
import { MemoryRpcServer } from '../../../../../common/run/rpc/memory-channel.ts';
import { Wakeup } from '../../../../../common/run/wakeup.ts';
import { TrafficExchange } from '../../../../../manager/agents/dispatcher/traffic-exchange.ts';
import { refusalFindings } from '../../../../../manager/reports/problems/refusals.ts';
import { routeFindings } from '../../../../../manager/reports/problems/routes.ts';
import { NodeState, TaskState } from '../../../../../proto/gen/objects.ts';
import { NodeRole } from '../../../../../proto/gen/specs.ts';
import {
  newTrafficReport,
  newVersionTraffic,
  newLimitRefusal,
} from '../../../../../proto/gen/traffic.ts';
import { trafficHandlers } from '../../../../../proto/rpc/traffic.ts';
import { trafficReporter } from '../../../../../worker/agent/traffic-reporter.ts';
import { TrafficMeter } from '../../../../../worker/dataplane/http/traffic-meter.ts';
import { VirtualClock } from '../../../../lib/fakes/virtual-clock.ts';

const web = {
  id: 'web',
  current: { version: 2, spec: { name: 'web', route: { name: '' }, labels: new Map() } },
};

function node(id, state = NodeState.nodeReady) {
  return {
    id,
    spec: { name: id },
    lifecycle: { role: NodeRole.manager },
    status: { state, description: {} },
  };
}

/** Node n1 has its session with the manager `near`. Everything is read on the manager `far`. */
class Rig {
  clock = new VirtualClock();
  nodes = [node('n1')];
  tasks = [];
  view = {
    nodes: () => this.nodes,
    node: (id) => this.nodes.find((one) => one.id === id),
    service: (id) => (id === 'web' ? web : undefined),
    row: () => undefined,
    rows: () => [],
    servicesWithRoutes: () => [],
    tasksOfNode: () => [],
    tasksOfService: () => this.tasks,
    clusterMs: 0,
  };
  session = new AbortController();
  link = new AbortController();
  parts = { view: () => this.view, clock: this.clock, sessionSignal: () => this.session.signal };
  near = new TrafficExchange(this.parts);
  far = new TrafficExchange(this.parts);
  changes = [];
  changed = new Wakeup();
  held = new Wakeup();
  meter = new TrafficMeter(() => this.changed.notify());

  static async start() {
    const rig = new Rig();
    rig.far.watch((change) => rig.changes.push(change));
    rig.connect(rig.near);
    rig.follow();
    onTestFinished(() => {
      rig.session.abort();
      rig.link.abort();
    });
    await rig.clock.advance(61_000);
    return rig;
  }

  channel(manager) {
    const server = new MemoryRpcServer(trafficHandlers(manager), this.clock);
    return server.channel({ nodeId: 'n1', clusterId: 'c', role: 'manager' });
  }

  follow() {
    this.link = new AbortController();
    void this.far.follow(this.channel(this.near), this.link.signal);
  }

  connect(manager) {
    this.session = new AbortController();
    const nextTraffic = async (isFirst, signal) => {
      while (!isFirst && !this.meter.hasReport) await this.changed.next(signal);
      return this.meter.take(this.clock.nowMs(), isFirst);
    };
    trafficReporter({ nextTraffic, whenHeld: (signal) => this.held.wait(signal) }, this.clock)
      .serve(this.channel(manager), 's', this.session.signal)
      .catch(() => undefined);
  }

  /** Serves requests one after another. `percent` of them fail, evenly spread. */
  async load({ seconds, perSecond = 20, percent = 0, version = 1 }) {
    for (let count = 0; count < seconds * perSecond; count += 1) {
      const counter = this.meter.counter('web', version);
      counter.began(this.clock.nowMs());
      await this.clock.advance(500 / perSecond);
      counter.answered((count * percent) % 100 < percent ? 500 : 200, 500 / perSecond);
      counter.ended(this.clock.nowMs());
      await this.clock.advance(500 / perSecond);
    }
  }

  /** One request that ends with `status` after `tookMs`, and a pause until `everyMs` is over. */
  async request(status, { everyMs = 2000, tookMs = 10, version = 1 } = {}) {
    this.meter.counter('web', version).answered(status, tookMs);
    await this.clock.advance(everyMs);
  }

  report(fields, ...versions) {
    const report = newTrafficReport({ ...fields, versions: versions.map(newVersionTraffic) });
    return this.near.reportTraffic({ sessionId: 's', report }, { peer: { nodeId: 'n1' } });
  }

  read(windowMs, versions) {
    const query = { serviceId: 'web', nowMs: this.clock.nowMs(), windowMs, versions };
    return this.far.figures.read(this.view, query);
  }

  problems() {
    const failingRoutes = this.far.failingRoutes();
    return routeFindings({ view: this.view, nowMs: this.clock.nowMs(), failingRoutes });
  }
}

describe('figures', () => {
  test('give steady windows and exact totals by version', async () => {
    const rig = await Rig.start();
    await rig.load({ seconds: 70 });
    for (const seconds of [1, 2, 30, 60]) {
      const { sum, isComplete } = rig.read(seconds * 1000);
      expect(sum.requests).toBeCloseTo(20 * seconds, 0);
      expect(sum.meanInFlight).toBeCloseTo(0.5, 1);
      expect(isComplete).toBe(true);
    }
    await rig.load({ seconds: 5, version: 2, percent: 50 });
    const endMs = rig.clock.nowMs();
    await rig.clock.advance(90_000);
    expect(Object.fromEntries(rig.read(Infinity).byVersion)).toMatchObject({
      1: { requests: 1400, errors: 0, latencySumMs: 35_000 },
      2: { requests: 100, errors: 50 },
    });
    expect(rig.read(Infinity, (version) => version > 1).sum.requests).toBe(100);
    expect(rig.read(60_000)).toMatchObject({ sum: { requests: 0 }, isComplete: true });
    expect(rig.read(1000).lastActiveMs - endMs).toBeLessThanOrEqual(500);
  });

  test('of a held request arrive early from a busy node, within the rate limit', async () => {
    const rig = await Rig.start();
    await rig.request(200, { everyMs: 100 });
    rig.meter.counter('web', 0).began(rig.clock.nowMs());
    rig.held.notify();
    await rig.clock.advance(0);
    expect(rig.read(1000).sum.inFlight).toBe(1);
    for (let count = 0; count < 100; count += 1) {
      rig.held.notify();
      await rig.request(200, { everyMs: 20 });
    }
    await rig.clock.advance(1000);
    expect(rig.read(10_000)).toMatchObject({ sum: { requests: 101 }, isComplete: true });
  });

  test('arrive at once, and are not sent while nothing changes', async () => {
    const rig = await Rig.start();
    expect(rig.changes.splice(0)).toEqual(['all']);
    rig.meter.counter('web', 1).began(rig.clock.nowMs());
    await rig.clock.advance(0);
    expect([rig.changes, rig.read(1000).sum.inFlight]).toEqual([[['web']], 1]);
    await rig.clock.advance(600_000);
    expect(rig.changes).toHaveLength(2);
    expect(rig.read(5000)).toMatchObject({
      sum: { meanInFlight: 1 },
      lastActiveMs: rig.clock.nowMs(),
      isComplete: true,
    });
  });

  test('name the nodes that are missing, but not one that is down', async () => {
    const rig = await Rig.start();
    rig.nodes.push(node('down', NodeState.nodeDown));
    expect(rig.read(1000).isComplete).toBe(true);
    rig.nodes.push(node('new'));
    await rig.report({ more: true });
    await rig.clock.advance(4000);
    const { gaps, ...reading } = rig.read(1000);
    expect(Object.fromEntries(gaps)).toEqual({ n1: 'late', new: 'silent' });
    expect(reading).toMatchObject({ isComplete: false, completeSinceMs: undefined });
  });

  test.each([
    ['its session', (rig) => rig.session.abort(), (rig) => rig.connect(rig.far)],
    ['the link between the managers', (rig) => rig.link.abort(), (rig) => rig.follow()],
  ])('are incomplete for one window after a node has lost %s', async (_name, cut, restore) => {
    const rig = await Rig.start();
    rig.meter.counter('web', 1).began(rig.clock.nowMs());
    await rig.clock.advance(1000);
    cut(rig);
    await rig.clock.advance(100);
    expect(rig.read(2000).gaps.get('n1')).toBe('silent');
    restore(rig);
    await rig.clock.advance(1000);
    expect(rig.read(2000).gaps.get('n1')).toBe('recent');
    await rig.clock.advance(1100);
    expect(rig.read(2000)).toMatchObject({ isComplete: true, sum: { inFlight: 1 } });
  });

  test('are clamped, and refused when they come too often', async () => {
    const rig = await Rig.start();
    const huge = { requests: 1e15, errors: 1e15, inFlight: 4e9, latencySumMs: NaN, busyMs: -1 };
    const entries = [
      ['web', 1],
      ['web', 1],
      ['web', 3],
      ['other', 1],
    ];
    await rig.report(
      {},
      ...entries.map(([serviceId, specVersion]) => ({ serviceId, specVersion, ...huge })),
    );
    await rig.clock.advance(0);
    expect(rig.read(1000).sum).toMatchObject({
      requests: 500_000,
      errors: 500_000,
      inFlight: 50_000,
      latencySumMs: 0,
    });
    for (let count = 1; count < 10; count += 1) await rig.report({});
    await expect(rig.report({})).rejects.toMatchObject({ code: 'tooBusy' });
  });
});

describe('a limit that refuses clients', () => {
  async function refuse(rig, times, everyMs, client = '10.0.0.9') {
    for (let count = 0; count < times; count++) {
      rig.meter.refused(newLimitRefusal({ limit: 'rate-limit', serviceId: 'web', client }));
      await rig.clock.advance(everyMs);
    }
  }
  const problems = ({ view, clock, far }) =>
    refusalFindings({ view, nowMs: clock.nowMs(), refusedClients: far.refusedClients() });

  test('is a problem at once if it is the timeout, unless that has been raised', async () => {
    const rig = await Rig.start();
    const meet = async (timeoutMs) => {
      rig.meter.refused(newLimitRefusal({ limit: 'timeout', serviceId: 'web', timeoutMs }));
      await rig.clock.advance(2000);
      return problems(rig);
    };
    expect(await meet(60_000)).toEqual([]);
    expect(await meet(120_000)).toMatchObject([
      { remedy: expect.stringContaining('shoal.http.timeout') },
    ]);
    await rig.clock.advance(180_000);
    expect(problems(rig)).toEqual([]);
  });

  test('is a problem once it lasts, and for a minute afterwards', async () => {
    const rig = await Rig.start();
    await refuse(rig, 20, 2000);
    expect(problems(rig)).toEqual([]);
    await refuse(rig, 5, 2000);
    await rig.clock.advance(50_000);
    expect(problems(rig).map(({ cause }) => cause)).toEqual([
      'the proxy of node n1 keeps refusing requests beyond the rate limit of service web, most recently from 10.0.0.9',
    ]);
    await rig.clock.advance(10_000);
    expect(problems(rig)).toEqual([]);
  });

  test.each([
    ['now and then', 30_000, '10.0.0.9'],
    ['with a text in place of an address', 10_000, '<b>'],
  ])('is no problem %s', async (_name, everyMs, client) => {
    const rig = await Rig.start();
    await refuse(rig, 10, everyMs, client);
    expect(problems(rig)).toEqual([]);
  });
});

describe('a failing route', () => {
  test.each([
    ['a small share', { seconds: 70, percent: 7 }],
    ['a small sample', { seconds: 15, perSecond: 1, percent: 100 }],
    ['requests without a task', { seconds: 10, percent: 100, version: 0 }],
  ])('is not made by %s', async (_name, load) => {
    const rig = await Rig.start();
    await rig.load(load);
    expect(rig.problems()).toEqual([]);
  });

  test('is a problem from its start until its share is well below the limit', async () => {
    const rig = await Rig.start();
    const startMs = rig.clock.nowMs();
    await rig.load({ seconds: 20, percent: 50 });
    const [{ cause, sinceMs }] = rig.problems();
    expect(cause).toBe(
      'the route of service web fails 50% of its requests (100 of 200 in the last 10 s)',
    );
    expect(sinceMs - startMs).toBeLessThan(4000);
    await rig.load({ seconds: 20, percent: 7 });
    expect(rig.problems()).toMatchObject([{ kind: 'route-failing', sinceMs }]);
    await rig.load({ seconds: 11 });
    expect(rig.problems()).toEqual([]);
    // The old errors are still within the long window, which judges a quiet route.
    await rig.clock.advance(12_000);
    expect(rig.problems()).toEqual([]);
  });

  test('ends a minute after its last request', async () => {
    const rig = await Rig.start();
    await rig.load({ seconds: 30, perSecond: 1, percent: 100 });
    await rig.clock.advance(50_000);
    expect(rig.problems()).toHaveLength(1);
    await rig.clock.advance(12_000);
    expect(rig.problems()).toEqual([]);
  });
});

describe('a quiet route', () => {
  const everyMs = 1_200_000;

  test.each([
    ['3 got a 5xx status', 502, {}],
    ['3 got no answer before the client gave up', 499, { tookMs: 5000 }],
    ['3 found no running task', 503, { version: 0 }],
  ])('fails until a request succeeds: %s', async (text, status, options) => {
    const rig = await Rig.start();
    for (let count = 0; count < 3; count += 1) {
      expect(rig.problems()).toEqual([]);
      await rig.request(status, { ...options, everyMs });
    }
    await rig.request(404, { everyMs });
    expect(rig.problems()).toMatchObject([
      { cause: `the route of service web has failed its last 3 requests: ${text}` },
    ]);
    await rig.request(200);
    expect(rig.problems()).toEqual([]);
  });

  test.each([
    ['a scanner', 404, 100, {}],
    ['clients that leave at once', 499, 100, {}],
    ['a restart of half a minute', 503, 15, { version: 0 }],
  ])('does not fail because of %s', async (_name, status, requests, options) => {
    const rig = await Rig.start();
    for (let count = 0; count < requests; count += 1) await rig.request(status, options);
    expect(rig.problems()).toEqual([]);
  });

  test('gives a new task the benefit of the doubt until its first request', async () => {
    const rig = await Rig.start();
    for (let count = 0; count < 3; count += 1) await rig.request(500, { everyMs });
    const running = { desiredState: TaskState.running, reportedState: TaskState.running };
    rig.tasks = [{ ...running, nodeId: 'n1', error: '', runningSinceMs: rig.clock.wallMs() }];
    await rig.clock.advance(2000);
    expect(rig.problems()).toEqual([]);
    await rig.request(500);
    expect(rig.problems()).toHaveLength(1);
  });
});
