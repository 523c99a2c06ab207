// Updates and releases that are judged by their traffic, and canaries, with the real API, deciders, traffic table and balancing.
import { clusterSamples } from '../../../../manager/reports/metrics/cluster-samples.ts';
import { conditionOf } from '../../../../manager/stacks/release/rules/condition.ts';
import { withReplicas } from '../../../../manager/store/replicas.ts';
import { volumeSpec } from '../../../lib/manager/homes-rig.ts';
import { describe, expect, test } from 'vitest';
import { seededRandom } from '../../../../common/pure/random.ts';
import { endpointSetOf } from '../../../../manager/agents/dispatcher/endpoint-set.ts';
import { TrafficTable } from '../../../../manager/traffic/traffic-table.ts';
import { noTaskVersion } from '../../../../manager/traffic/traffic-view.ts';
import { TaskState, UpdateState } from '../../../../proto/gen/objects.ts';
import {
  newRouteSettings,
  NodeAvailability,
  UpdateFailureAction,
} from '../../../../proto/gen/specs.ts';
import { newVersionTraffic } from '../../../../proto/gen/traffic.ts';
import { pickBackend } from '../../../../worker/dataplane/http/backend.ts';
import { proxyRoutes } from '../../../../worker/dataplane/http/proxy-routes.ts';
import { RouteTable } from '../../../../worker/dataplane/http/route-table.ts';
import { TrafficMeter } from '../../../../worker/dataplane/http/traffic-meter.ts';
import { context } from '../../../lib/manager/control-rig.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';

const judged = { 'shoal.update.max-errors': '5%' };
const canary = (value) => ({ 'shoal.update.canary': value });

function project(image, replicas, labels = {}, more = {}) {
  const deploy = { replicas, labels: { 'shoal.http.host': 'web.test', ...labels } };
  return { web: { image, deploy, ...more } };
}

/** The service `shop_web` under load on n1. A task of the image `web:e30` fails 30 % of its requests. */
class Rig extends ReleasesRig {
  perSecond = 200;
  /** The share of all requests that fails, as when the database is down. */
  outage = 0;
  isReporting = true;
  seen = { served: 0, failed: 0 };
  random = seededRandom(1);
  #due = 0;
  readonly #meter = new TrafficMeter(() => undefined);

  static async start(replicas, labels = {}, fields = {}) {
    const rig = Object.assign(new Rig(), fields);
    await rig.deploy(project(fields.image ?? 'web:e0', replicas, labels));
    rig.load(20);
    rig.seen = { served: 0, failed: 0 };
    return rig;
  }

  get web() {
    return this.named('web');
  }

  get lifecycle() {
    return this.web.lifecycle;
  }

  get route() {
    const sets = [endpointSetOf(this.view, this.web.id, 1)];
    const { routes } = proxyRoutes(sets, newRouteSettings());
    return new RouteTable(routes).match('web.test', '/', 'prefix');
  }

  imageOf({ target }) {
    return this.view.task(target.taskId).revision.spec.task.container.image.replace(/@.*/, '');
  }

  pick(route, options = {}) {
    const { random, nowMs } = this;
    return pickBackend(route.backends, {
      tried: [],
      split: route.split,
      random,
      nowMs,
      ...options,
    });
  }

  load(seconds, until = () => false) {
    for (let tick = 0; tick < 2 * seconds && !until(); tick += 1) {
      const { route } = this;
      for (this.#due += this.perSecond / 2; this.#due >= 1; this.#due -= 1) this.#request(route);
      this.advance(500);
      const report = this.#meter.take(this.nowMs, false);
      if (this.isReporting) {
        this.traffic.record({ nodeId: 'n1', source: this }, report, this.nowMs);
        this.traffic.record({ nodeId: 'n2', source: this }, { versions: [] }, this.nowMs);
        this.noteTraffic(this.web);
      }
      this.run();
    }
  }

  noteWait(waitMs, version = this.web.current.version) {
    this.#meter.counter(this.web.id, version).waited(waitMs);
  }

  #request(route) {
    const backend = this.pick(route);
    const status = { 'web:hangs': 499, 'web:empty': 404 }[this.imageOf(backend)];
    if (status !== undefined) {
      const counter = this.#meter.counter(this.web.id, backend.target.specVersion);
      counter.answered(status, 1);
      counter.regressed(status === 499);
      return;
    }
    const own = Number(/e(\d+)/.exec(this.imageOf(backend))[1]) / 100;
    const fails = this.random.below(1000) < 1000 * Math.max(own, this.outage);
    this.#meter.counter(this.web.id, backend.target.specVersion).answered(fails ? 500 : 200, 1);
    this.seen[fails ? 'failed' : 'served'] += 1;
  }

  async change(edit) {
    const { id, current } = this.web;
    await this.api.updateService(context, id, current.version, edit(current.spec));
    this.run();
  }

  /** Updates the service as `service update` does, outside a release. */
  roll(image, update = {}) {
    return this.change((spec) => ({
      ...spec,
      update: { ...spec.update, failureAction: UpdateFailureAction.updateRollback, ...update },
      task: { ...spec.task, container: { ...spec.task.container, image } },
    }));
  }

  /** Returns the seconds until no update is in progress. */
  end(seconds = 300) {
    const startMs = this.nowMs;
    const busy = [UpdateState.updating, UpdateState.rollbackStarted];
    this.load(seconds, () => !busy.includes(this.lifecycle.updateState));
    return (this.nowMs - startMs) / 1000;
  }

  async release(services, seconds = 60) {
    const { Release } = await this.start(services);
    this.run();
    this.load(seconds);
    return await this.status(Release);
  }
}

describe('an update', () => {
  test.each([
    ['a new task took', undefined],
    ['no task took', noTaskVersion],
  ])('gives its own longest wait, of a request that %s', async (_, version) => {
    const rig = await Rig.start(1);
    rig.noteWait(9000, version);
    rig.load(1);
    const { Release } = await rig.start(project('web:e00', 1));
    rig.load(1);
    rig.noteWait(2340, version);
    rig.load(1);
    rig.noteWait(1500);
    rig.load(60);
    expect((await rig.status(Release)).Traffic).toMatch(/0 failed; the longest wait was 2.4 s$/);
  });

  test.each([1, 4])('of %i replicas that answers 500 is rolled back', async (replicas) => {
    const rig = await Rig.start(replicas, judged);
    await rig.roll('web:e100');
    expect(rig.end()).toBeLessThan(10);
    expect(rig.running()).toEqual(Array(replicas).fill('web web:e0'));
    const { served, failed } = rig.seen;
    expect(rig.lifecycle.message).toMatch(/^rollback completed after the new tasks failed \d+ of/);
    expect(rig.lifecycle.message).toContain(
      `; old and new tasks together: ${served} requests served, ${failed} failed`,
    );
  });

  test('that fails some requests pauses, and says why', async () => {
    const rig = await Rig.start(4, judged);
    await rig.roll('web:e30', { failureAction: UpdateFailureAction.updatePause, delayNs: 1e9 });
    rig.end();
    expect(rig.lifecycle.message).toMatch(
      /^update paused because .* 0% for the old tasks; 5% more/,
    );
    expect(rig.running()).toContain('web web:e0');
  });

  test('that works completes in the usual time, with exact counts', async () => {
    const rig = await Rig.start(3, judged);
    await rig.roll('web:e1');
    expect(rig.end()).toBe(5);
    const { served, failed } = rig.seen;
    expect(rig.lifecycle.message).toBe(
      `update completed: ${served} requests served, ${failed} failed`,
    );
  });

  test('has exact counts after more versions than a manager keeps figures of', async () => {
    const rig = await Rig.start(1, judged, { perSecond: 14 });
    for (let round = 1; round <= 35; round += 1) {
      rig.seen = { served: 0, failed: 0 };
      await rig.roll(`web:v${round}-e0`);
      rig.end();
      expect(rig.lifecycle.message, `update ${round}`).toBe(
        `update completed: ${rig.seen.served} requests served, 0 failed`,
      );
      rig.load(2);
    }
  });

  test('has exact counts although a node with earlier requests is removed meanwhile', async () => {
    const rig = await Rig.start(1, judged);
    const { id: serviceId, current } = rig.web;
    const versions = [
      newVersionTraffic({ serviceId, specVersion: current.version, requests: 9000 }),
    ];
    rig.traffic.record({ nodeId: 'removed', source: rig }, { versions }, rig.nowMs);
    await rig.roll('web:v2-e0');
    rig.traffic.prune(rig.view);
    rig.end();
    expect(rig.lifecycle.message).toBe(
      `update completed: ${rig.seen.served} requests served, 0 failed`,
    );
  });

  test('without traffic is not slowed', async () => {
    const rig = await Rig.start(3, judged, { perSecond: 0 });
    await rig.roll('web:e100');
    expect(rig.end()).toBe(5);
    expect(rig.lifecycle.message).toBe('update completed');
  });

  test('with little traffic waits for a sample beyond its monitoring time', async () => {
    const rig = await Rig.start(3, judged, { perSecond: 2 });
    await rig.roll('web:e100', { monitorNs: 1e8 });
    rig.end();
    expect(rig.lifecycle.updateState).toBe(UpdateState.rollbackCompleted);
  });

  test.each([
    ['without the label', {}, {}],
    ['with off', { 'shoal.update.max-errors': ' OFF\r' }, {}],
    ['with the action continue', judged, { failureAction: UpdateFailureAction.updateContinue }],
  ])('%s is not judged', async (_, labels, update) => {
    const rig = await Rig.start(2, labels);
    await rig.roll('web:e100', { delayNs: 5e9, ...update });
    rig.end();
    expect(rig.lifecycle.updateState).toBe(UpdateState.completed);
  });

  test.each([
    [-1, 100],
    [0, 100],
    [0, 1.5],
    [0.5, 3],
    [3, 100],
    [5, 4],
    [7.5, 100],
  ])('is not blamed for an outage from second %d that lasts %d', async (from, seconds) => {
    const rig = await Rig.start(4, judged);
    rig.outage = from < 0 ? 1 : 0;
    rig.load(-from);
    await rig.roll('web:v2-e0', { delayNs: 3e9, monitorNs: 20e9 });
    rig.load(from);
    rig.outage = 1;
    rig.end(seconds);
    rig.outage = 0;
    rig.end();
    expect(rig.lifecycle.updateState).toBe(UpdateState.completed);
  });

  test.each([2, 10, 100])('is not blamed for chance at %i requests a second', async (perSecond) => {
    const rig = await Rig.start(2, judged, { perSecond, image: 'web:e20' });
    for (let round = 0; round < 10; round += 1) {
      await rig.roll(`web:v${round}-e20`, { delayNs: 5e9 });
      rig.end();
      expect(rig.lifecycle.updateState).toBe(UpdateState.completed);
    }
  });

  test('is not rolled back without figures, and says that they are incomplete', async () => {
    const rig = await Rig.start(2, judged);
    await rig.roll('web:e100');
    Object.assign(rig, { traffic: new TrafficTable(), isReporting: false });
    rig.newLeader();
    rig.end();
    expect(rig.lifecycle.message).toMatch(/^update completed: .*incomplete: the leader changed/);
  });

  test('that adds the first route has complete figures', async () => {
    const rig = new Rig();
    await rig.deploy({ web: { image: 'web:old-e0' } });
    await rig.start(project('web:e0', 1));
    rig.run(1000);
    rig.end();
    expect(rig.lifecycle.message).toMatch(/^update completed: \d+ requests served, 0 failed$/);
  });

  test('is judged by a new leader too', async () => {
    const rig = await Rig.start(2, judged);
    await rig.roll('web:e100');
    rig.traffic = new TrafficTable();
    rig.newLeader();
    rig.end();
    expect(rig.lifecycle.message).toMatch(/^rollback completed .*incomplete/);
  });

  test('back to a worse version is not judged', async () => {
    const rig = await Rig.start(2, { ...judged, ...canary('5%:5s') }, { image: 'web:e100' });
    await rig.roll('web:e0');
    rig.end();
    const { id, current } = rig.web;
    await rig.api.updateService(context, id, current.version, current.spec, { rollback: true });
    rig.end();
    expect(rig.lifecycle.message).toBe('rollback completed');
    expect(rig.running()).toEqual(['web web:e100', 'web web:e100']);
  });
});

describe('a release', () => {
  test('is judged without a label, and leaves an unchanged stack alone', async () => {
    const rig = await Rig.start(2);
    expect(rig.web.current.spec.rollout).toBeUndefined();
    expect(await rig.plan(project('web:e0', 2))).toMatchObject({ Unchanged: true });
    expect(await rig.release(project('web:e100', 2))).toMatchObject({
      State: 'rolled-back',
      Failure: { Cause: expect.stringMatching(/new tasks failed .* requests served, \d+ failed$/) },
    });
    expect(await rig.release(project('web:v2-e0', 2))).toMatchObject({
      State: 'succeeded',
      Traffic: '1000 requests served, 0 failed',
    });
  });

  test.each([
    ['web:v2-e0', 'succeeded'],
    ['web:e100', 'rolled-back'],
  ])('of %s is judged after an outage in which a node was silent', async (image, State) => {
    const rig = await Rig.start(2, {}, { perSecond: 20 });
    const call = { outcome: 'pending' };
    rig.startProbe = () => call;
    const { Number } = await rig.release(project(image, 2), 0);
    rig.outage = 1;
    rig.load(40);
    expect(await rig.status(Number)).toMatchObject({ State: 'running' });
    [rig.outage, call.outcome] = [0, 0];
    rig.load(30);
    expect(await rig.status(Number)).toMatchObject({ State });
  });

  test.each([2, 20, 200])(
    'outlasts a pause that ends before its node is silent, at %i requests a second',
    async (perSecond) => {
      const rig = await Rig.start(1, {}, { perSecond, startProbe: () => ({ outcome: 0 }) });
      const { Number } = await rig.release(project('web:v2-e0', 1), 0.5);
      const call = { outcome: 'pending' };
      Object.assign(rig, { outage: 1, startProbe: () => call });
      rig.load(2);
      call.outcome = 0;
      rig.load(1);
      rig.outage = 0;
      rig.load(60);
      expect(await rig.status(Number)).toMatchObject({ State: 'succeeded' });
    },
  );

  test('that fails is not exempted by calls that break now and then', async () => {
    let calls = 0;
    const startProbe = () => ({ outcome: (calls += 1) % 2 ? 'unreachable' : 0 });
    const rig = await Rig.start(2, {}, { perSecond: 20, startProbe });
    expect(await rig.release(project('web:e100', 2), 25)).toMatchObject({ State: 'rolled-back' });
  });

  test('that fails beside a node that stays silent names the node', async () => {
    const startProbe = () => ({ outcome: 'unreachable' });
    const rig = await Rig.start(2, {}, { perSecond: 20, startProbe });
    const { Failure } = await rig.release(project('web:e100', 2), 330);
    expect(Failure.Cause).toMatch(/the new tasks failed .*, while node \S+ did not answer/);
  });

  test('is not blamed while an unchanged service of its stack is down', async () => {
    const rig = await Rig.start(2, {}, { perSecond: 20 });
    const withDb = (image) => ({ ...project(image, 2), db: { image: 'db:1' } });
    await rig.release(withDb('web:e0'), 20);
    const { Number } = await rig.release(withDb('web:v2-e0'), 1);
    Object.assign(rig, { outage: 1, playsNodes: false });
    rig.report(rig.tasks(rig.named('db').id)[0], TaskState.failed);
    rig.load(20);
    Object.assign(rig, { outage: 0, playsNodes: true });
    rig.load(40);
    expect(await rig.status(Number)).toMatchObject({ State: 'succeeded' });
  });

  test('that goes back is not judged, and has no canary', async () => {
    const rig = await Rig.start(2, canary('5%:manual'), { image: 'web:e100' });
    await rig.release(project('web:e0', 2));
    const { Release } = await rig.api.stacks.rollBack(rig.caller, 'shop', {});
    rig.load(20);
    expect(await rig.status(Release)).toMatchObject({ State: 'succeeded' });
  });

  test('with a canary that fails names the errors, also once the canary has stopped', async () => {
    const rig = await Rig.start(2, canary('5%:2m'));
    expect(await rig.release(project('web:v3-e100', 2, canary('5%:2m')))).toMatchObject({
      State: 'rolled-back',
      Failure: { Cause: expect.stringContaining('the new tasks failed') },
    });
    expect(rig.running()).toEqual(['web web:e0', 'web web:e0']);
    await rig.roll('web:e100', { failureAction: UpdateFailureAction.updatePause });
    rig.end();
    const { message } = conditionOf(rig.view, rig.web, { sinceRevision: 0, nowMs: 0 });
    expect(message).toMatch(/^the new tasks failed /);
  });

  test('outlasts its timeout while a canary waits', async () => {
    const rig = await Rig.start(2, {}, { perSecond: 2 });
    const { Number, ...status } = await rig.release(
      project('web:v2-e0', 2, canary('5%:manual')),
      1000,
    );
    expect(status.Services[0].Message).toContain('until "shoal service promote"');
    await rig.api.promoteService(context, 'shop_web');
    rig.load(40);
    expect(await rig.status(Number)).toMatchObject({ State: 'succeeded' });
  });
});

describe.each([0.5, 200])('at %d requests a second', (perSecond) => {
  test.each([
    ['web:hangs', {}, /left \d+ of \d+ requests unanswered.* 0 failed, \d+ unanswered$/],
    ['web:empty', {}, /with a 4xx status.* \d+ of those served got a 4xx status$/],
    ['web:hangs', canary('1%:5s'), /unanswered/],
    ['web:empty', canary('1%:5s'), /4xx/],
  ])('the release of %s with %o is rolled back', async (image, labels, cause) => {
    const rig = await Rig.start(2, {}, { perSecond });
    const old = rig.tasks(rig.web.id).map(({ id }) => id);
    expect(await rig.release(project(image, 2, labels), 90)).toMatchObject({
      State: 'rolled-back',
      Failure: { Cause: expect.stringMatching(cause) },
    });
    const isUntouched = rig.route.backends.every(({ target }) => old.includes(target.taskId));
    expect(isUntouched).toBe('shoal.update.canary' in labels);
  });
});

describe('a canary', () => {
  test('of 50 % beside five replicas has three tasks', async () => {
    const rig = await Rig.start(5, canary('50%:manual'));
    await rig.roll('web:v2-e0');
    expect(rig.route.split).toMatchObject({ share: 0.5, fresh: { length: 3 } });
  });

  test('gets only its share on a guarded route too', async () => {
    const rig = await Rig.start(1, { ...canary('5%:2m'), 'shoal.http.max-body': '1m' });
    await rig.roll('web:v2-e0');
    rig.load(30);
    const { backends, split } = rig.route;
    expect(backends.map((one) => rig.imageOf(one))).toEqual(['web:e0', 'web:v2-e0']);
    expect(split.fresh).toEqual(backends.slice(1));
  });

  test.each([1, 8])('beside %i replicas gets its share for its time', async (replicas) => {
    const rig = await Rig.start(replicas, canary('5%:2m'));
    await rig.roll('web:v2-e0');
    rig.load(60);
    rig.newLeader();
    rig.load(59);
    expect(rig.running()).toEqual([...Array(replicas).fill('web web:e0'), 'web web:v2-e0']);
    const { route } = rig;
    const picks = Array.from({ length: 10_000 }, () => rig.imageOf(rig.pick(route)));
    expect(picks.filter((image) => image !== 'web:e0').length / 1e4).toBeCloseTo(0.05, 2);
    expect(rig.end()).toBeLessThanOrEqual(6);
    expect(rig.running()).toEqual(Array(replicas).fill('web web:v2-e0'));
    expect(rig.route.split).toBeUndefined();
  });

  test.each([
    [UpdateFailureAction.updateRollback, UpdateState.rollbackCompleted],
    [UpdateFailureAction.updatePause, UpdateState.paused],
  ])('that fails is stopped, and touches no old task (%i)', async (failureAction, state) => {
    const rig = await Rig.start(3, canary('5%:2m'));
    await rig.roll('web:e100', { failureAction });
    rig.load(60);
    expect(rig.lifecycle.updateState).toBe(state);
    expect(rig.seen.failed / rig.seen.served).toBeLessThan(0.01);
    expect(rig.running()).toEqual(Array(3).fill('web web:e0'));
    expect(rig.started).toHaveLength(4);
    await rig.roll('web:v3-e0');
    rig.end();
    expect(rig.running()).toEqual(Array(3).fill('web web:v3-e0'));
  });

  test('that is rolled back never gets a full share, and a new leader keeps its counts', async () => {
    const rig = await Rig.start(3, canary('5%:2m'));
    await rig.roll('web:e100');
    const apply = rig.apply.bind(rig);
    const routed = new Set();
    rig.apply = (sets) => {
      for (const set of sets) {
        apply([set]);
        const { backends, split } = rig.route;
        for (const one of backends)
          if (!(split?.isCanary && split.fresh.includes(one))) routed.add(rig.imageOf(one));
        if (set.reason.startsWith('update rolled back')) {
          rig.traffic = new TrafficTable();
          rig.newLeader();
        }
      }
    };
    rig.end();
    expect([...routed]).toEqual(['web:e0']);
    expect(rig.lifecycle.traffic.tally).toMatchObject(rig.seen);
  });

  test('that exits late fails the update', async () => {
    const rig = await Rig.start(2, canary('5%:2m'));
    await rig.roll('web:v2-e0');
    rig.load(60);
    rig.report(rig.view.task(rig.route.split.fresh[0].target.taskId), TaskState.failed);
    rig.run(20_000);
    expect(rig.lifecycle.updateState).toBe(UpdateState.rollbackCompleted);
    expect(rig.running()).toEqual(Array(2).fill('web web:e0'));
  });

  test('stays alone while replicas fail, are added, or another update begins', async () => {
    const rig = await Rig.start(2, canary('5%:manual'));
    await rig.roll('web:v2-e0');
    const second = rig.tasks(rig.web.id).find(({ slot }) => slot === 2);
    rig.report(second, TaskState.failed);
    await rig.change((spec) => ({
      ...spec,
      mode: { mode: { kind: 'replicated', value: { ...spec.mode.mode.value, replicas: 3 } } },
    }));
    rig.load(20);
    expect(rig.running()).toEqual([...Array(3).fill('web web:e0'), 'web web:v2-e0']);
    await rig.roll('web:v3-e0');
    expect(rig.running()).toEqual([...Array(3).fill('web web:e0'), 'web web:v3-e0']);
    await rig.api.promoteService(context, 'shop_web');
    rig.end();
    expect(rig.running()).toEqual(Array(3).fill('web web:v3-e0'));
    await expect(rig.api.promoteService(context, 'shop_web')).rejects.toThrow('has no canary');
  });

  test('stays alone when its own update adds replicas', async () => {
    const rig = await Rig.start(2, canary('5%:manual'));
    await rig.change((spec) => ({
      ...withReplicas(spec, 4),
      task: { ...spec.task, container: { ...spec.task.container, image: 'web:e100' } },
    }));
    expect(rig.running()).toEqual([...Array(4).fill('web web:e0'), 'web web:e100']);
    rig.end();
    expect(rig.running()).toEqual(Array(4).fill('web web:e0'));
  });

  test('keeps its volume from becoming exclusive while it runs beside an old task', async () => {
    const rig = await Rig.start(1, { ...canary('5%:manual'), 'shoal.volumes': 'shared' });
    const { task } = volumeSpec('web', { image: 'web:e0' });
    await rig.change((spec) => ({ ...spec, task }));
    await rig.api.promoteService(context, 'shop_web');
    rig.end();
    await rig.roll('web:v2-e0');
    expect(rig.running()).toEqual(['web web:e0', 'web web:v2-e0']);
    const toExclusive = (spec) => {
      const labels = new Map(spec.labels).set('shoal.volumes', 'exclusive');
      labels.delete('shoal.update.canary');
      return { ...spec, labels };
    };
    await expect(rig.change(toExclusive)).rejects.toThrow('first promote it or roll back');
    await rig.api.promoteService(context, 'shop_web');
    await rig.change(toExclusive);
    expect(rig.running()).toEqual(['web web:v2-e0']);
  });

  test('is in the metrics with its share, and then with its requests', async () => {
    const rig = await Rig.start(2, canary('5%:2m'));
    const samples = () =>
      [...clusterSamples(rig.view)]
        .filter(({ spec }) => /canary|update_requests/.test(spec.name))
        .map(({ spec, labels, value }) => [labels.outcome ?? spec.name, value]);
    await rig.roll('web:e100');
    expect(samples()).toEqual([['shoal_service_canary_ratio', 0.05]]);
    rig.end();
    expect(samples()).toEqual(Object.entries(rig.seen));
  });

  test('that waits for the user is not promoted by the loss of the old tasks', async () => {
    const rig = await Rig.start(1, canary('5%:manual'));
    await rig.roll('web:v2-e0');
    rig.report(rig.view.task(rig.route.backends[0].target.taskId), TaskState.failed);
    rig.load(60);
    expect(rig.lifecycle.message).toContain('until "shoal service promote"');
    expect(rig.seen.failed).toBe(0);
    const { id, current } = rig.web;
    await rig.api.updateService(context, id, current.version, current.spec, { rollback: true });
    rig.end();
    expect(rig.running()).toEqual(['web web:e0']);
  });

  test('survives the drain of either node', async () => {
    for (const node of ['n1', 'n2']) {
      const rig = await Rig.start(4, canary('5%:manual'));
      await rig.roll('web:v2-e0');
      rig.nodeSpec(node, { availability: NodeAvailability.drain });
      rig.run(120_000);
      const old = rig.running().filter((one) => one === 'web web:e0');
      expect(rig.running()).toEqual([...old, 'web web:v2-e0']);
      // The canary keeps its slot, so the old task beside it is not replaced.
      expect(old.length).toBeGreaterThanOrEqual(3);
    }
  });

  test('keeps sticky clients on their version, and takes no retries', async () => {
    const rig = await Rig.start(2, canary('50%:manual'));
    await rig.roll('web:v2-e0');
    const { route } = rig;
    const [old] = route.backends;
    const [fresh] = route.split.fresh;
    expect(rig.pick(route, { ticket: 0 })).toBe(fresh);
    expect(rig.pick(route, { cookie: fresh.cookie })).toBe(fresh);
    expect(rig.pick(route, { cookie: old.cookie })).toBe(old);
    expect(rig.imageOf(rig.pick(route, { cookie: 'of-a-stopped-task' }))).toBe('web:e0');
    expect(rig.imageOf(rig.pick(route, { tried: [old] }))).toBe('web:e0');
    expect(rig.pick(route, { tried: route.backends.slice(0, 2) })).toBe(fresh);
    fresh.eject(rig.nowMs);
    expect(rig.imageOf(rig.pick(route, { ticket: 0 }))).toBe('web:e0');
    expect(route.config.backends.filter(({ port }) => port > 0)).toHaveLength(2);
  });
});

describe('bad input', () => {
  const errorsOf = async (services, more?) =>
    (await new Rig().plan(services, more)).Errors.map(({ Message }) => Message).join('\n');

  test.each([
    ...['101%', '-1%', '0.5', '', 'five'].map((value) => ['max-errors', value]),
    ...['0%:2m', '101%:2m', '5%', '5%:0s', '5%:25h', '5%:2m:x'].map((value) => ['canary', value]),
  ])('shoal.update.%s=%s is refused', async (name, value) => {
    const labels = { [`shoal.update.${name}`]: value };
    expect(await errorsOf(project('web:1', 1, labels))).toContain(
      `invalid value "${value}" for label shoal.update.${name}`,
    );
  });

  test('a label needs a route, and a canary refuses an exclusive volume', async () => {
    expect(await errorsOf({ web: { deploy: { labels: judged } } })).toContain(
      'label shoal.update.max-errors needs an HTTP route',
    );
    const volumes = [{ type: 'volume', source: 'data', target: '/data' }];
    const services = project('web:1', 1, canary('5%:2m'), { volumes });
    expect(await errorsOf(services, { volumes: { data: { name: 'shop_data' } } })).toContain(
      'label shoal.update.canary cannot be used with an exclusive volume',
    );
  });
});
