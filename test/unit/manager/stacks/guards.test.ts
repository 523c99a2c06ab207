// The guards that requests meet after each change set of a release, a rollback, or the update of a single service.
import { describe, expect, test } from 'vitest';

import { routesOf } from '../../../../common/pure/routes/service-routes.ts';
import { endpointSetOf } from '../../../../manager/agents/dispatcher/endpoint-set.ts';
import { reservedRoutes } from '../../../../manager/stacks/release/rules/reserved-routes.ts';
import { routeLookup } from '../../../../manager/specs/routes/access-guards.ts';
import { parseRoutes } from '../../../../manager/specs/routes/route-labels.ts';
import { servedRoutes } from '../../../../manager/specs/routes/routes.ts';
import { Table } from '../../../../proto/gen/objects.ts';
import { RouteTls, UpdateFailureAction } from '../../../../proto/gen/specs.ts';
import { context } from '../../../lib/manager/control-rig.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';

const routed = (route, keys = {}) => ({
  'x-shoal': { route: [route].flat().map((one) => ({ host: 'a.test', tls: 'off', ...one })) },
  ...keys,
});
const auth = 'secret:staff';
const allow = '192.0.2.0/24';
const asking = (name) => ({ forward_auth: `${name}:4180/` });
const crash = { image: 'web:crash' };
const staff = (...users) => ({
  secrets: { staff: { name: 'shop_staff', content: users.map((one) => `${one}:pw\n`).join('') } },
});
const accepting = (...Answers) => ({ options: { Prune: true, Answers } });
const afterMigration = { depends_on: { migrate: { condition: 'service_completed_successfully' } } };

class Rig extends ReleasesRig {
  /** By address: the distinct guards that it has had since `watch`. */
  seen = {};

  /** A login service refuses the probe, unless its image is `login:open`. */
  startProbe(_node, { taskId, probe }) {
    const { image } = this.view.task(taskId).revision.spec.task.container;
    return { outcome: probe.port === 4180 && !image.startsWith('login:open') ? 401 : 200 };
  }

  apply(sets) {
    for (const set of sets) {
      super.apply([set]);
      for (const [address, all] of Object.entries(this.seen ?? {}))
        if (all.at(-1) !== this.at(address)) all.push(this.at(address));
    }
  }

  watch(...addresses) {
    this.seen = Object.fromEntries(addresses.map((one) => [one, []]));
  }

  /** What a request meets: `open`, `503`, or the users, the login service and the allow list. */
  at(address = 'a.test/') {
    const [, host, path] = /^([^/]+)(.*)$/.exec(address);
    const reserved = [...reservedRoutes(this.view).values()];
    const served = this.view.servicesWithRoutes().flatMap((row) => servedRoutes(this.view, row));
    const route = routeLookup([...served, ...reserved])(host, path);
    if (route === undefined || reserved.includes(route)) return route ? '503' : '404';
    const { authSecretId = '', forwardAuth, allow: ranges = [] } = route.guards ?? {};
    const users = Buffer.from(this.view.row(Table.secrets, authSecretId)?.content.data ?? []);
    const login = forwardAuth?.service.replace('shop_', '');
    const row = login && this.named(login);
    const set = row && endpointSetOf(this.view, row.id, 0);
    const isUp = routesOf(set).some(({ port }) => port === 4180) && set.endpoints.length > 0;
    const guards = [...(users.toString().match(/^\w+/gm) ?? []), ...ranges];
    if (login) guards.push(isUp ? login : `${login} (down)`);
    return guards.join(' ') || 'open';
  }

  /** Updates `web` alone, as Docker's clients do. */
  async updateWeb(change, options = { rollback: false }) {
    const { id, current } = this.named('web');
    const spec = { ...current.spec, ...change(current.spec) };
    const result = await this.api.updateService(context, id, current.version, spec, options);
    this.run(30_000);
    return result;
  }
}

describe.each([false, true])('a failed release (the leader changes at each step: %s)', (loses) => {
  async function failing(before, after, ...addresses) {
    const rig = new Rig();
    await rig.deploy(...before);
    rig.losesLeaders = loses;
    rig.watch('a.test/', ...addresses);
    const { State, Failure } = await rig.deploy(...after);
    expect(State).toBe('rolled-back');
    expect(rig.running()).toContain('web web:1');
    for (const { spec } of rig.view.services().map(({ current }) => current))
      expect(parseRoutes(spec.labels)).toMatchObject(
        routesOf(spec).map(({ guards, ...rest }) => ({
          ...rest,
          guards: guards && { ...guards, authSecretId: '' },
        })),
      );
    return Object.assign(rig, { cause: Failure.Cause });
  }

  test('keeps an added password with its TLS, and names the way back', async () => {
    const next = { web: routed({ auth, tls: 'internal' }, crash) };
    const rig = await failing([{ web: routed({}) }], [next, staff('ann')]);
    expect(rig.seen).toEqual({ 'a.test/': ['ann'] });
    expect(rig.named('web').current.spec.route.tls).toBe(RouteTls.internal);
    expect(rig.cause).toMatch(
      /^the rollback keeps the password of a.test \(.*"shoal stack rollback shop 1 --accept open\/web"\); web failed/,
    );
    await rig.rollBack({ To: 1, Answers: ['open/web'] });
    expect(rig.at()).toBe('open');
  });

  test('does not let a removed user in again, although the site was never updated', async () => {
    const web = routed({ auth }, { ...afterMigration, image: 'web:2' });
    const rig = await failing(
      [{ web: routed({ auth }) }, staff('ann', 'bob')],
      [{ web, migrate: { image: 'migrate:crash' } }, staff('ann')],
    );
    expect(rig.seen).toEqual({ 'a.test/': ['ann'] });
  });

  test('never serves the old version without a guard that it removes', async () => {
    const rig = await failing(
      [{ web: routed({ allow, ...asking('gate') }), gate: {} }],
      [{ web: routed({}, crash), gate: {} }, accepting('open/web')],
    );
    expect(rig.seen).toEqual({ 'a.test/': [`${allow} gate`] });
    expect(rig.cause).toMatch(/^web failed/);
  });

  test('keeps an added login with its service, and what that service needs', async () => {
    const gate = { depends_on: { cache: { condition: 'service_started' } } };
    const next = { web: routed(asking('gate'), crash), gate, cache: {}, other: {} };
    const rig = await failing([{ web: routed({}) }], [next]);
    expect(rig.seen).toEqual({ 'a.test/': ['gate (down)', 'gate'] });
    expect(rig.running()).toEqual(['cache cache:1', 'gate gate:1', 'web web:1']);
  });

  test('stays closed if the added login service crashes', async () => {
    const next = { web: routed(asking('gate')), gate: { image: 'gate:crash' } };
    const rig = await failing([{ web: routed({}) }], [next]);
    expect(rig.seen).toEqual({ 'a.test/': ['gate (down)'] });
    expect(rig.cause).toContain('so visitors get 503 until shop_gate works');
  });

  const page = routed({ path: '/oauth2', port: 4180 });
  const behindGate = [{ web: routed(asking('gate')), gate: page }];

  test('keeps a login that has moved, with the route of its pages', async () => {
    const next = { web: routed(asking('door'), crash), door: page };
    const rig = await failing(behindGate, [next, accepting()]);
    expect(rig.seen).toEqual({ 'a.test/': ['gate', 'door'] });
    expect(rig.running()).toEqual(['door door:1', 'web web:1']);
    expect(servedRoutes(rig.view, rig.named('door'))).toMatchObject([{ hosts: ['a.test'] }]);
  });

  test.each(['login:crash', 'login:open'])('does not move the login to %s', async (image) => {
    const next = { web: routed(asking('door')), door: { ...page, image } };
    const rig = await failing(behindGate, [next, accepting()]);
    expect(rig.seen).toEqual({ 'a.test/': ['gate'] });
    expect(rig.running()).toEqual(['gate gate:1', 'web web:1']);
  });

  test.each([
    [{ environment: { GROUP: 'staff' } }, ['GROUP=staff']],
    [{ environment: { GROUP: 'staff' }, image: 'gate:2' }, []],
  ])("keeps a login service's settings, but not its code: %j", async (keys, env) => {
    const next = { web: routed(asking('gate'), { ...crash, depends_on: { gate: {} } }) };
    const rig = await failing(behindGate, [{ ...next, gate: { ...page, ...keys } }]);
    expect(rig.named('gate').current.spec.task.container.env).toEqual(env);
  });

  test("brings back a login service's setting that it has removed", async () => {
    const web = (keys) => routed(asking('gate'), { ...keys, depends_on: { gate: {} } });
    const before = { web: web(), gate: { environment: { GROUP: 'staff' } } };
    const rig = await failing([before], [{ web: web(crash), gate: {} }]);
    expect(rig.named('gate').current.spec.task.container.env).toEqual(['GROUP=staff']);
  });

  test('leaves the old version its identity headers', async () => {
    const site = (header, keys) => [
      { web: routed({ ...asking('gate'), identity_headers: [header] }, keys), gate: {} },
    ];
    const rig = await failing(site('X-Tenant'), site('X-Org', crash));
    expect(rig.named('web').current.spec.route.guards.forwardAuth.headers).toContain('X-Tenant');
  });

  test('leaves the default route open, and without TLS, beside a guarded path', async () => {
    const routes = [{ tls: 'internal' }, { path: '/admin', auth, tls: 'internal' }];
    const before = [{ web: routed({ host: '*' }) }];
    const rig = await failing(before, [{ web: routed(routes, crash) }, staff('ann')]);
    expect(['b.test/', 'a.test/', 'a.test/admin'].map((one) => rig.at(one))).toEqual([
      'open',
      'open',
      'ann',
    ]);
    expect(rig.named('web').current.spec.route.tls).toBe(RouteTls.off);
  });

  test('guards the path of a service that it removes again', async () => {
    const admin = routed({ path: '/admin', allow }, crash);
    const rig = await failing([{ web: routed({}) }], [{ web: routed({}), admin }], 'a.test/admin');
    expect(rig.seen['a.test/']).toEqual(['open']);
    expect(rig.seen['a.test/admin']).not.toContain('open');
    expect(rig.at('a.test/admin')).toBe(allow);
    rig.watch('a.test/admin');
    await rig.deploy({ admin: { ...admin, image: 'web:1' } });
    expect(rig.seen['a.test/admin']).not.toContain('open');
    expect(servedRoutes(rig.view, rig.named('admin'))).toMatchObject([{ hosts: ['a.test'] }]);
  });

  test('serves a second route of the site throughout, and does not call a closed port open', async () => {
    const ports = [{ target: 80, published: '8080' }];
    const next = { web: routed([{}, { path: '/admin', allow }], { ...crash, ports }) };
    const rig = await failing(
      [{ web: routed({}, { ports }) }],
      [next, accepting('close/web')],
      'a.test/admin',
    );
    expect(rig.seen['a.test/admin']).toEqual([allow]);
    expect(rig.cause).not.toContain('still open');
  });

  test('guards only the host that it was to guard', async () => {
    const routes = [{ open: true }, { host: 'b.test', allow }];
    const before = { web: routed({ host: ['a.test', 'b.test'] }) };
    const rig = await failing([before], [{ web: routed(routes, crash) }], 'b.test/');
    expect(rig.seen).toEqual({ 'a.test/': ['open'], 'b.test/': [allow] });
  });

  test('guards the service whose route a renamed one was to take', async () => {
    const next = { site: routed({ allow }, crash) };
    const rig = await failing([{ web: routed({}) }], [next, accepting()]);
    expect(rig.seen).toEqual({ 'a.test/': [allow] });
  });
});

describe('a release', () => {
  const admin = routed({ path: '/admin', allow }, { ...afterMigration, image: 'web:1' });

  test.each([
    ['a.test', ['503', allow]],
    ['*.test', ['503', allow]],
    ['*', ['503', allow]],
  ])('closes a guarded path below %s until its service exists', async (host, seen) => {
    const rig = new Rig();
    await rig.deploy({ web: routed({ host }) });
    rig.watch('a.test/admin');
    await rig.deploy({ web: routed({ host }), admin, migrate: {} });
    expect(rig.seen['a.test/admin']).toEqual(seen);
  });

  test('that is the first, and fails before that service exists, leaves the path guarded', async () => {
    const rig = new Rig();
    rig.watch('a.test/admin');
    const migrate = { image: 'migrate:crash', depends_on: { web: {} } };
    expect((await rig.deploy({ web: routed({}), admin, migrate })).State).toBe('failed');
    expect(rig.seen['a.test/admin'].filter((one) => one !== '404')).toEqual(['503', allow]);
  });

  test.each([{}, { gate: {} }])('moves a login without a gap, beside %j', async (others) => {
    const rig = new Rig();
    await rig.deploy({ web: routed(asking('gate')), gate: {} });
    rig.watch('a.test/');
    const next = { web: routed(asking('door')), ...others, door: {} };
    expect((await rig.deploy(next, accepting())).State).toBe('succeeded');
    expect(rig.seen).toEqual({ 'a.test/': ['gate', 'door'] });
    expect((await rig.plan(next)).Unchanged).toBe(true);
  });

  test('removes a guard after the last old task', async () => {
    const rig = new Rig();
    await rig.deploy({ web: routed({ allow }) });
    const { Release } = await rig.start(
      { web: routed({}, { image: 'web:2' }) },
      accepting('open/web'),
    );
    const met = new Set();
    rig.onReport = () => met.add(rig.at());
    expect((await rig.finish({ Plan: { Stack: 'shop' }, Release })).State).toBe('succeeded');
    expect([...met, rig.at()]).toEqual([allow, 'open']);
  });

  test.each([[{}], [{ allow: '0.0.0.0/0' }]])('asks before it opens a site: %j', async (keys) => {
    const rig = new Rig();
    await rig.deploy({ web: routed({ allow }) });
    await expect(rig.deploy({ web: routed(keys) })).rejects.toThrow(
      'This release removes the allow list from a.test. [--accept open/web]',
    );
  });

  test('says that a site waits for its new login service', async () => {
    const rig = new Rig();
    await rig.deploy({ web: routed({}) });
    const { Services } = await rig.plan({ web: routed(asking('gate')), gate: {} });
    expect(Services.find(({ Name }) => Name === 'web').Downtime).toBe('brief');
  });

  test('fails each time for a login that admits everyone, unless the route is open', async () => {
    const rig = new Rig();
    const project = (keys) => ({
      web: routed({ ...asking('login'), ...keys }),
      login: { image: 'login:open' },
    });
    expect((await rig.deploy(project())).Failure.Cause).toContain('admits everyone');
    expect(rig.at()).toBe('404');
    await rig.deploy({ web: routed({}) }, accepting());
    for (const _ of [1, 2])
      expect((await rig.deploy(project())).Failure.Cause).toContain('set "open: true"');
    expect((await rig.deploy(project({ open: true }))).State).toBe('succeeded');
  });

  test('tries a login service that it changes, and brings the old one back', async () => {
    const rig = new Rig();
    await rig.deploy({ web: routed(asking('login')), login: {} });
    const { Failure } = await rig.deploy({
      web: routed(asking('login')),
      login: { image: 'login:open' },
    });
    expect(Failure.Cause).toContain('admits everyone');
    expect(rig.running()).toContain('login login:1');
  });

  test.each(['api', 'gate'])(
    'adds a login while a route of the site passes to %s',
    async (name) => {
      const rig = new Rig();
      await rig.deploy({ web: routed([{}, { host: 'b.test', port: 81 }]) });
      const next = { web: routed(asking('gate')), gate: {}, [name]: routed({ host: 'b.test' }) };
      expect((await rig.deploy(next)).State).toBe('succeeded');
    },
  );

  test('replaces an allow list with a password that says tls: off', async () => {
    const rig = new Rig();
    await rig.deploy({ web: { 'x-shoal': { route: { host: 'a.test', allow } } } });
    const next = [{ web: routed({ auth }) }, { ...staff('ann'), ...accepting('open/web') }];
    await rig.deploy(...next);
    expect([rig.at(), (await rig.plan(...next)).Unchanged]).toEqual(['ann', true]);
  });

  test("does not blame a login service for its node's silence", async () => {
    const rig = new Rig();
    const call = { outcome: 'pending' };
    rig.startProbe = (_node, { probe }) => (probe.port === 4180 ? call : { outcome: 200 });
    const started = await rig.start({ web: routed(asking('gate')), gate: {} });
    rig.run(90_000);
    call.outcome = 401;
    expect((await rig.finish(started)).State).toBe('succeeded');
  });

  test('does not wait for a login service that depends on the site', async () => {
    const next = { web: routed(asking('gate')), gate: { depends_on: { web: {} } } };
    expect((await new Rig().deploy(next)).State).toBe('succeeded');
  });

  test.each([
    [{ host: ['a.test', 'www.a.test'] }, ['www.a.test/admin leads to the pages of a.test/admin']],
    [{ host: ['a.test', 'www.a.test'], open: true }, []],
    [{ redirect_from: 'www.a.test' }, []],
    [{ host: 'b.test', path: '/adm' }, []],
    [{ host: 'b.test', port: 81 }, []],
  ])('asks about a way around a guard only if there is one: %j', async (keys, texts) => {
    const routes = [keys, { path: '/admin', allow }];
    const { Questions, Warnings } = await new Rig().plan({ web: routed(routes) });
    expect(Questions.map(({ Text }) => Text.split(' without')[0])).toEqual(texts);
    expect(Warnings).toEqual([]);
  });
});

describe('stack rollback', () => {
  async function guarded() {
    const rig = new Rig();
    await rig.deploy({ web: routed({}) });
    const web = routed(asking('gate'), { image: 'web:2' });
    await rig.deploy({ web, gate: {}, admin: routed({ path: '/admin', auth }) }, staff('ann'));
    rig.watch('a.test/', 'a.test/admin');
    return rig;
  }

  test('restores the code, keeps the guards, and asks nothing', async () => {
    const rig = await guarded();
    const { State, Plan } = await rig.rollBack();
    expect([State, rig.running()]).toEqual(['succeeded', ['gate gate:1', 'web web:1']]);
    expect(rig.seen).toEqual({ 'a.test/': ['gate'], 'a.test/admin': ['ann'] });
    expect(JSON.stringify(Plan.Warnings)).toContain('shop 1 --accept open/web');
    await expect(rig.rollBack({ To: 1 })).rejects.toThrow('the rollback keeps the login of a.test');
  });

  test('restores the earlier guards with --accept', async () => {
    const rig = await guarded();
    await rig.rollBack({ Answers: ['open/web'] });
    expect([rig.running(), rig.at(), rig.at('a.test/admin')]).toEqual([
      ['web web:1'],
      'open',
      'open',
    ]);
  });

  test('keeps a login that has moved', async () => {
    const rig = new Rig();
    const page = routed({ path: '/oauth2', port: 4180 });
    await rig.deploy({ web: routed(asking('gate')), gate: page });
    await rig.deploy({ web: routed(asking('door'), { image: 'web:2' }), door: page }, accepting());
    await rig.rollBack();
    expect([rig.running(), rig.at()]).toEqual([['door door:1', 'web web:1'], 'door']);
  });
});

describe('a single service', () => {
  const withImage = ({ task }, image) => ({ ...task, container: { ...task.container, image } });
  const withAllow = ({ labels }) => new Map(labels).set('shoal.http.allow', allow);

  test('keeps its guard through an automatic rollback', async () => {
    const rig = new Rig();
    await rig.deploy({ web: routed({}) });
    await rig.updateWeb((spec) => ({
      labels: withAllow(spec),
      task: withImage(spec, 'web:crash'),
      update: { ...spec.update, failureAction: UpdateFailureAction.updateRollback },
    }));
    expect([rig.running(), rig.at()]).toEqual([['web web:1'], allow]);
  });

  test('keeps its guard through service rollback, and says so', async () => {
    const rig = new Rig();
    await rig.deploy({ web: routed({}) });
    await rig.updateWeb((spec) => ({ labels: withAllow(spec), task: withImage(spec, 'web:2') }));
    const { warnings } = await rig.updateWeb(() => ({}), { rollback: true });
    expect([rig.running(), rig.at()]).toEqual([['web web:1'], allow]);
    expect(warnings).toEqual(['the rollback keeps the allow list of a.test']);
  });

  test('loses its guard only to an update that says so', async () => {
    const rig = new Rig();
    await rig.deploy({ web: routed({ allow }) });
    const without = (more) => (spec) => ({
      labels: new Map([...[...spec.labels].filter(([key]) => !key.endsWith('allow')), ...more]),
    });
    await expect(rig.updateWeb(without([]))).rejects.toThrow('add the label shoal.http.open=true');
    await rig.updateWeb(without([['shoal.http.open', 'true']]));
    expect(rig.at()).toBe('open');
    await rig.updateWeb((spec) => ({ labels: withAllow(spec) }));
    await expect(rig.updateWeb(without([]))).rejects.toThrow('in an update of its own');
  });

  test('gets no further host that leads around a guard', async () => {
    const rig = new Rig();
    await rig.deploy({ web: routed([{}, { path: '/admin', allow }]) });
    const more = ({ labels }) => ({
      labels: new Map(labels).set('shoal.http.host', 'a.test,b.test'),
    });
    await expect(rig.updateWeb(more)).rejects.toThrow('b.test/admin leads to the pages of');
  });

  test.each([
    ['web:1', allow],
    ['other:1', 'open'],
  ])('of the image %s leaves its path %s when it is removed', async (image, left) => {
    const rig = new Rig();
    await rig.deploy({ web: routed({}), admin: routed({ path: '/admin', allow }, { image }) });
    await rig.api.removeService(context, 'shop_admin');
    expect([rig.at(), rig.at('a.test/admin')]).toEqual(['open', left]);
  });
});
