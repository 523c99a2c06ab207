// The rules of routes from a Compose file to the proxy's table, through the real API and deciders.
import { describe, expect, test } from 'vitest';

import { overlaySetOf } from '../../../../manager/agents/dispatcher/overlay-set.ts';
import { newRouteSettings, UnnamedTls } from '../../../../proto/gen/specs.ts';
import { proxyRoutes } from '../../../../worker/dataplane/http/proxy-routes.ts';
import { spec, context } from '../../../lib/manager/control-rig.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';
import { putValue } from '../../../lib/manager/store-fixture.ts';
import { refusalFindings } from '../../../../manager/reports/problems/refusals.ts';
import { topologyOf } from '../../../../manager/agents/dispatcher/topology.ts';
import { withTrustedTasks } from '../../../../worker/dataplane/http/trusted-tasks.ts';
import { routeFindings } from '../../../../manager/reports/problems/routes.ts';
import { checkRedirectLoops } from '../../../../manager/specs/routes/redirect-loops.ts';
import { parseRoutes } from '../../../../manager/specs/routes/route-labels.ts';
import { routesOf } from '../../../../common/pure/routes/service-routes.ts';
import { translateProject } from '../../../../cli/compose/translate/translate.ts';
import { runStackMaintenance } from '../../../../cli/commands/stacks/maintenance.ts';
import { maintenanceText } from '../../../../cli/commands/stacks/render/maintenance.ts';

const routed = (route, keys = {}) => ({ 'x-shoal': { route }, ...keys });
const site = (route, keys = {}) => ({ web: routed({ host: 'a.test', ...route }, keys) });
const texts = (notes) => notes.map(({ Message }) => Message).join('\n');

class Rig extends ReleasesRig {
  /** Port 5432 speaks no HTTP. */
  startProbe(_node, { probe }) {
    return { outcome: { 5432: 0, 4180: 302, 4181: 401, 4500: 500, 4404: 404 }[probe?.port] ?? 200 };
  }

  get sets() {
    return this.view.services().flatMap(({ id }) => overlaySetOf(this.view, id) ?? []);
  }

  routeOf(name = 'web') {
    const { routes } = proxyRoutes(this.sets, newRouteSettings());
    return routes.find(({ serviceName }) => serviceName === `shop_${name}`);
  }

  /** The ports that a node of 0.6.0 reads. */
  get olderPorts() {
    const { endpoints } = this.sets.find(({ serviceName }) => serviceName === 'shop_web');
    return endpoints
      .flatMap((one) => [one.routePort, one.guardedRoutePort, one.canaryPort, ...one.routePorts])
      .filter(Boolean);
  }

  async errorsOf(services, more = {}) {
    return texts((await this.plan(services, more)).Errors);
  }
}

describe('headers', () => {
  test('reach the proxy without a restart', async () => {
    const rig = new Rig();
    await rig.deploy(site({}));
    expect(rig.routeOf().rules).toBeUndefined();
    await rig.deploy(site({ response_headers: { 'X-A': 'a, b\n', 'X.B': 1, Server: null } }));
    expect(rig.routeOf().rules.responseHeaders).toMatchObject([
      { name: 'X-A', value: 'a, b' },
      { name: 'X.B', value: '1' },
      { name: 'Server', value: '' },
    ]);
    expect(rig.started).toHaveLength(1);
  });

  test.each([
    [{ 'X-A': 'a\r\nSet-Cookie: b' }, '"X-A" must have a value of visible ASCII'],
    [{ 'X-A': 'a\nb\n' }, 'without a line break'],
    [{ 'X-A': false }, 'write null to remove it'],
    [{ 'X-A': '' }, 'needs one value'],
    [{ 'X-A': ['a'] }, 'needs one value'],
    [{ 'X A': 'a' }, '"X A" must have a name'],
    [{ 'Content-Length': 1 }, '"Content-Length" frames the message'],
    [{ transfer_encoding: null }, '"transfer_encoding" frames the message'],
    [{ Connection: 'close' }, '"Connection" frames'],
    [{ Host: 'b.test' }, '"Host" frames'],
    [{ 'X-Forwarded-For': null }, '"X-Forwarded-For" is a forwarding header'],
    [{ 'X-A': 'a', x_a: 'b' }, 'named twice'],
    [{ 'X-A': 'a'.repeat(8192) }, 'at most 8192 bytes'],
  ])('%#: a bad one is refused by the plan, with its key', async (all, text) => {
    for (const key of ['request-headers', 'response-headers']) {
      const errors = await new Rig().errorsOf(site({ [key]: all }));
      expect(errors).toContain(`label shoal.http.${key}`);
      expect(errors).toContain(text);
    }
  });
});

describe('redirects', () => {
  test.each([
    [{ '/a': '/a' }, 'from /a leads into a loop'],
    [{ '/a': '/b', '/b': '/a?x' }, 'loop'],
    [{ '/a/*': '/a/b/*' }, 'loop'],
    [{ '/*': '/home' }, 'loop'],
    [{ '/a/*': '/b/*', '/b/c/*': '/a/c/*' }, 'loop'],
    [{ '/a': 'https://A.test/a' }, 'loop'],
    [{ '/a': 'http://www.a.test:80/a' }, 'loop'],
    [{ '^/a/(.*)': '/b' }, 'must name a path'],
    [{ '/über': '/b' }, 'percent-encode'],
    [{ '/a?b': '/b' }, 'must name a path'],
    [{ '/a': '//evil.test' }, 'must lead to a path'],
    [{ '/a/*': 'https://b.test*' }, 'must lead to a path'],
    [{ '/a/*': 'https://*' }, 'must lead to a path'],
    [{ '/a': '/b\r\nA: b' }, 'must lead to a path'],
    [{ '/a': '/b/../a' }, 'must lead to a path'],
    [{ '/a': '/b 200' }, 'must lead to a path'],
    [{ '/a': '/b/*' }, 'has no rest'],
  ])('%j is refused: %s', async (redirects, text) => {
    const errors = await new Rig().errorsOf(site({ redirects, redirect_from: 'www.a.test' }));
    expect(errors).toContain('label shoal.http.redirects');
    expect(errors).toContain(text);
  });

  describe('in large numbers', () => {
    const range = (length, make) => Array.from({ length }, (_, at) => make(at));
    const chains = Object.fromEntries(
      range(100, (at) => [`/p${at}/*`, at % 20 === 19 ? '/end/*' : `/p${at + 1}/*`]),
    );
    const routeOn = (hosts, redirects) =>
      parseRoutes(
        new Map([
          ['shoal.http.host', hosts.join()],
          ['shoal.http.redirects', JSON.stringify(redirects)],
        ]),
      )[0];
    const large = (name, redirects = chains) =>
      routeOn(
        range(100, (at) => `h${at}.${name}.test`),
        redirects,
      );
    /** Runs the check, and counts how often it looks up a route's redirects. */
    const lookupsOf = (...lists) => {
      let count = 0;
      const counted = ({ rules, ...route }) => ({
        ...route,
        get rules() {
          count += 1;
          return rules;
        },
      });
      checkRedirectLoops(...lists.map((routes) => routes.map(counted)), newRouteSettings());
      return count;
    };

    test('are each followed once, whatever the number of hosts', () => {
      const own = range(15, (at) => large(`r${at}`));
      expect(lookupsOf(own, [])).toBeLessThan(15 * 300);
      expect(() => lookupsOf([...own, large('last', { '/a': '/a' })], [])).toThrow('loop');
    });

    test("in other stacks neither prevent a deploy nor hide the service's own loop", () => {
      const chained = routeOn(['o.test'], chains);
      const others = range(1000, (at) => ({ ...chained, hosts: [`o${at}.test`] }));
      const own = range(10, (one) =>
        routeOn(
          [`a${one}.test`],
          Object.fromEntries(range(100, (at) => [`/${at}`, `http://o${one * 100 + at}.test`])),
        ),
      );
      expect(lookupsOf(own, others)).toBeLessThan(50_000);
      expect(() => lookupsOf([...own, large('last', { '/a': '/a' })], others)).toThrow('loop');
    });
  });

  test('are followed through the routes of other services', async () => {
    const rig = new Rig();
    const app = (redirects) => ({ app: routed({ host: 'a.test', path: '/app', redirects }) });
    const web = site({ redirects: { '/*': '/app/*' } });
    expect(await rig.deploy({ ...web, ...app({ '/app/a': '/app/b' }) })).toMatchObject({
      State: 'succeeded',
    });
    expect(await rig.errorsOf({ ...web, ...app({ '/app/a': '/a' }) })).toContain('loop');
    expect(await rig.errorsOf(app({ '/a': '/b' }))).toContain("outside the route's path /app");
  });
});

test('compression is a rule only while it is on', async () => {
  const rig = new Rig();
  await rig.deploy(site({ compress: true }));
  expect(rig.routeOf().rules.compress).toBe(true);
  expect((await rig.deploy(site({ compress: false }))).Plan.Warnings).toEqual([]);
  expect(rig.routeOf().rules).toBeUndefined();
  expect(await rig.errorsOf(site({ compress: 'gzip' }))).toContain(
    'compress: must be false or true',
  );
});

describe('a trusted service', () => {
  const trust = (rig, name) => rig.api.routes.updateSettings(context, { trustedServices: [name] });
  const tunnelOf = (rig) => rig.view.tasksOfService(rig.named('tunnel').id).at(-1);
  const addressOf = (task) => task.addresses[0].address.split('/')[0];

  test('is advised by status, and its trust follows its tasks on their own nodes', async () => {
    const rig = new Rig();
    await rig.deploy({ ...site({}), tunnel: {} });
    await rig.api.routes.updateSettings(context, { trustedProxies: ['192.0.2.1'] });
    const first = tunnelOf(rig);
    const refusal = { limit: 'untrusted-proxy', serviceId: '', route: '', forMs: 0 };
    const refusedClients = [{ ...refusal, nodeId: first.nodeId, client: addressOf(first) }];
    expect(refusalFindings({ view: rig.view, nowMs: 0, refusedClients })[0].remedy).toContain(
      '"shoal route config --trusted-proxies 192.0.2.1,service:shop_tunnel"',
    );
    await trust(rig, 'shop_tunnel');
    const trustedOn = (nodeId) =>
      withTrustedTasks(topologyOf(rig.view).routes, rig.sets, nodeId).trustedProxies.slice(1);
    expect(trustedOn(first.nodeId)).toEqual([addressOf(first)]);
    expect(trustedOn('other')).toEqual([]);
    await rig.deploy({ ...site({}), tunnel: { image: 'tunnel:2' } });
    expect(['n1', 'n2'].flatMap(trustedOn)).toEqual([addressOf(tunnelOf(rig))]);
    expect(addressOf(tunnelOf(rig))).not.toBe(addressOf(first));
    await rig.deploy({ ...site({}), tunnel: { network_mode: 'host', networks: {} } });
    expect(['n1', 'n2'].flatMap(trustedOn)).toEqual([]);
  });

  test('must exist, off the host network', async () => {
    const rig = new Rig();
    await rig.deploy({ web: {}, tunnel: { network_mode: 'host', networks: {} } });
    await expect(trust(rig, 'tunnel')).rejects.toThrow('no such service');
    await expect(trust(rig, 'shop_tunnel')).rejects.toThrow('on the host network');
  });
});

describe('forward auth', () => {
  const asking = {
    forward_auth: 'login:4181/check',
    identity_headers: ['Remote-User', 'X-Forwarded-User'],
  };
  const project = (keys = {}, login = {}) => ({ ...site({ ...asking, ...keys }), login });
  const sso = [{ login: routed({ host: 'sso.test', port: 4180 }) }, { name: 'sso' }];
  const causes = (rig) => routeFindings({ view: rig.view, nowMs: 0 }).map(({ cause }) => cause);

  test('reaches a service without a route, and an older node gets no port', async () => {
    const rig = new Rig();
    const web = routed([
      { host: 'a.test', ...asking },
      { host: 'b.test', open: true },
    ]);
    expect(await rig.deploy({ web, login: {} })).toMatchObject({
      State: 'succeeded',
      Plan: { Warnings: [] },
    });
    expect(rig.routeOf().guards.forwardAuth).toMatchObject({
      service: 'shop_login',
      port: 4181,
      path: '/check',
    });
    expect(rig.routeOf('login')).toMatchObject({
      hosts: [],
      port: 4181,
      backends: [{ port: 4181 }],
    });
    const [, other] = routesOf(rig.named('web').current.spec);
    expect(other).toMatchObject({
      guards: undefined,
      rules: { identityHeaders: asking.identity_headers },
    });
    expect([rig.olderPorts, causes(rig)]).toEqual([[], []]);
    await rig.deploy(project());
    expect([rig.olderPorts, rig.routeOf().backends]).toMatchObject([[], [{ port: 80 }]]);
    expect((await rig.api.routes.list(context)).flatMap(({ Guards = [] }) => Guards)).toEqual([
      'forward-auth=shop_login:4181/check',
    ]);
  });

  test('uses the route that the login service has', async () => {
    const rig = new Rig();
    await rig.deploy(
      project({}, routed({ host: 'a.test', path: '/oauth2' }, { expose: ['4181'] })),
    );
    expect(routesOf(rig.named('login').current.spec)).toMatchObject([
      { port: 4181, path: '/oauth2' },
    ]);
  });

  test.each([
    [{ forward_auth: 'nobody:80' }, {}, 'forward-auth: the login service nobody does not exist'],
    [
      { forward_auth: 'sso_login:80' },
      {},
      'forward-auth: the login service sso_login has no route to port 80',
    ],
    [
      {},
      { deploy: { replicas: 0 } },
      'forward-auth: the login service shop_login is stopped or scaled to 0',
    ],
    [{ forward_auth: '' }, {}, 'forward-auth: must be SERVICE:PORT/PATH'],
    [{ forward_auth: 'https://login:443' }, {}, 'forward-auth: must be SERVICE:PORT/PATH'],
    [{ forward_auth: 'login:80/a\r\nB: c' }, {}, 'forward-auth: must be SERVICE:PORT/PATH'],
    [{ forward_auth: null }, {}, 'identity-headers needs the label'],
    [{ identity_headers: '' }, {}, 'identity-headers: must be a list'],
    [{ identity_headers: 'X-Forwarded-Host' }, {}, 'is a forwarding header'],
    [{ identity_headers: 'Content-Length' }, {}, 'frames the message'],
    [{ auth_only: true }, {}, 'makes a route without a host'],
  ])('the plan refuses %j %j', async (keys, login, text) => {
    const rig = new Rig();
    await rig.deploy(...sso);
    expect(await rig.errorsOf(project(keys, login))).toContain(text);
  });

  test('a single service cannot name an unknown one', async () => {
    const labels = new Map([
      ['shoal.http.host', 'a.test'],
      ['shoal.http.forward-auth', 'nobody:80'],
    ]);
    await expect(new Rig().api.createService(context, spec('web', { labels }))).rejects.toThrow(
      'label shoal.http.forward-auth: the login service nobody does not exist',
    );
  });

  test('a release that introduces a service without HTTP is rolled back', async () => {
    const rig = new Rig();
    await rig.deploy({ ...site({}), login: {} });
    const release = await rig.deploy(project({ forward_auth: 'login:5432' }));
    expect(release.State).toBe('rolled-back');
    expect(JSON.stringify(release)).toContain(
      'cannot reach its login service shop_login on port 5432',
    );
  });

  test.each([
    ['login:hang', /failed/],
    ['login:1', /succeeded/],
  ])("a first release that asks another stack's %s has %s", async (image, state) => {
    const rig = new Rig();
    await rig.deploy(
      { login: { ...sso[0].login, image } },
      { ...sso[1], options: { TimeoutSeconds: 30 } },
    );
    expect((await rig.deploy(site({ forward_auth: 'sso_login:4180' }))).State).toMatch(state);
  });

  test('the plan closes a published port', async () => {
    const rig = new Rig();
    const ports = [{ target: 80, published: '8080' }];
    const { Plan } = await rig.deploy({ ...site(asking, { ports }), login: {} });
    expect(texts(Plan.Warnings)).toContain("port 8080 goes around the route's guards");
  });

  test.each([
    [5432, 'rolled-back'],
    [4181, 'succeeded'],
  ])('a release that asks port %i and scales a worker to 0 ends as %s', async (port, state) => {
    const rig = new Rig();
    await rig.deploy({ ...site({}), login: {}, worker: {} });
    const worker = { deploy: { replicas: 0 } };
    const { State } = await rig.deploy({ ...project({ forward_auth: `login:${port}` }), worker });
    expect(State).toBe(state);
  });

  test('a plan names an unusual identity header that it drops', async () => {
    const rig = new Rig();
    await rig.deploy(project({ identity_headers: ['Remote-User', 'X-Tenant'] }));
    expect(texts((await rig.plan(project({ identity_headers: null }))).Warnings)).toBe(
      'this removes the protection against a forged X-Tenant from a.test',
    );
  });

  test.each([
    [4404, {}, /status 404.*"probe: off"/],
    [4500, {}, /status 500/],
    [4404, { probe: 'off' }, /^$/],
  ])(
    'a deploy judges the answer of a new login service on port %i %j',
    async (port, keys, cause) => {
      const { Failure } = await new Rig().deploy(
        project({ forward_auth: `login:${port}/a`, ...keys }),
      );
      expect(Failure?.Cause ?? '').toMatch(cause);
    },
  );

  test("the plan refuses a login page without the site's TLS", async () => {
    const errorsOf = (keys) =>
      new Rig().errorsOf(
        project({ tls: 'auto' }, routed({ host: 'a.test', path: '/oauth2', port: 4181, ...keys })),
      );
    expect(await errorsOf({})).toContain(
      'the route a.test/oauth2 of its login service shop_login has no TLS',
    );
    for (const tls of ['auto', 'off']) expect(await errorsOf({ tls })).toBe('');
  });

  test('the plan explains a login service that has left the project', async () => {
    const rig = new Rig();
    await rig.deploy(project());
    expect(await rig.errorsOf(site(asking))).toMatch(
      /login is no longer in the project.*shop_login$/,
    );
  });

  test("the removal of its stack warns, and shows in the site's route", async () => {
    const rig = new Rig();
    await rig.deploy(...sso);
    await rig.deploy(site({ forward_auth: 'sso_login:4180' }));
    const scoped = { ...context, scope: { stacks: ['shop'], grants: [] } };
    expect(await rig.api.routes.list(scoped)).toMatchObject([{ Problems: [] }]);
    const { LostLogin, Warnings } = await rig.api.stacks.remove(rig.caller, 'sso', false);
    expect([LostLogin, Warnings]).toEqual([
      expect.stringContaining('login service of shop_web'),
      [],
    ]);
    expect(await rig.api.routes.list(scoped)).toMatchObject([
      { Problems: ['the login service sso_login does not exist: requests get 503'] },
    ]);
  });

  test('a login service that goes away shows in its plan and in status', async () => {
    const rig = new Rig();
    await rig.deploy(...sso);
    await rig.deploy(site({ forward_auth: 'sso_login:4180' }));
    const { Plan } = await rig.deploy({ login: {} }, sso[1]);
    expect(texts(Plan.Warnings)).toContain('a site outside this stack will answer 503');
    expect(causes(rig)).toEqual([
      expect.stringContaining(
        'of service shop_web answers 503: the login service sso_login has no route',
      ),
    ]);
  });
});

describe('maintenance', () => {
  const turn = (rig, change, stack = 'shop') =>
    rig.api.routes.setMaintenance(context, stack, change);

  test('lasts through deploys, rollbacks and a removal, and fails no release', async () => {
    const rig = new Rig();
    await rig.deploy(site({}));
    await turn(rig, { Enabled: true, Allow: ['192.0.2.1'], Message: 'soon' });
    const release = await rig.deploy(site({}, { image: 'web:2' }));
    expect(release.State).toBe('succeeded');
    expect(texts(release.Plan.Warnings)).toContain('the stack stays in maintenance');
    expect((await rig.rollBack()).State).toBe('succeeded');
    await rig.api.stacks.remove(rig.caller, 'shop', false);
    await rig.deploy(site({}));
    await rig.api.routes.updateSettings(context, { accessLog: true });
    expect(rig.routeOf()).toMatchObject({
      maintenance: { allow: ['192.0.2.1'], message: 'soon', retryAfterSeconds: 300 },
      backends: [{ port: 80 }],
    });
    expect(rig.olderPorts).toEqual([]);
    expect(await rig.api.routes.maintenance(context)).toMatchObject([{ Stack: 'shop' }]);
    const scope = { stacks: ['other'], grants: [] };
    expect(await rig.api.routes.maintenance({ ...context, scope })).toEqual([]);
    await turn(rig, { Enabled: false });
    await turn(rig, { Enabled: false });
    expect([rig.routeOf().maintenance, rig.olderPorts]).toEqual([undefined, [80]]);
  });

  test('claims no 503 for a removed stack, and ends with the removal of the volumes', async () => {
    const rig = new Rig();
    const status = async () =>
      (await rig.api.routes.maintenance(context)).map(maintenanceText).join('');
    await rig.deploy(site({}));
    await turn(rig, { Enabled: true });
    await rig.api.stacks.remove(rig.caller, 'shop', false);
    expect(await status()).toContain('it has no routes now');
    await rig.deploy(site({}));
    expect(await status()).toContain('its routes answer 503');
    await rig.api.stacks.remove(rig.caller, 'shop', true);
    expect(await status()).toBe('');
  });

  test('names the addresses that a second "on" drops', async () => {
    const rig = new Rig();
    await rig.deploy(site({}));
    await turn(rig, { Enabled: true, Allow: ['192.0.2.1', '192.0.2.2'] });
    const said = [];
    const call = ({ body }) => (body ? turn(rig, body) : rig.api.routes.maintenance(context));
    const cli = { api: { call }, out: () => undefined, err: (text) => said.push(text) };
    const request = { name: 'shop', state: 'on', flags: { allow: ['192.0.2.2'] } };
    await runStackMaintenance(cli, request, context.signal);
    expect(said).toEqual([expect.stringContaining('drops 192.0.2.1 from')]);
  });

  test('refuses bad input', async () => {
    const rig = new Rig();
    await rig.deploy(site({}));
    const on = (more = {}) => turn(rig, { Enabled: true, ...more });
    await expect(turn(rig, { Enabled: false }, 'shpo')).rejects.toThrow('no stack shpo');
    await expect(on({ Allow: ['me'] })).rejects.toThrow('invalid address "me"');
    await expect(on({ Message: 'x'.repeat(301) })).rejects.toThrow('at most 300 characters');
    await expect(on({ RetryAfterSeconds: 0 })).rejects.toThrow('from 1s to 24h');
  });
});

describe('an error page', () => {
  const translate = (content) =>
    translateProject(
      {
        name: 'shop',
        services: { web: { image: 'web:1', ...site({ error_page: './e.html' }).web } },
      },
      {
        readFile: () => (content === undefined ? { error: 'no such file' } : Buffer.from(content)),
      },
    );
  const labelled = (html) => site({}, { deploy: { labels: { 'shoal.http.error-page': html } } });

  test('comes from a file of the project', async () => {
    const [{ Spec }] = translate('<p>ä').request.Services;
    const rig = new Rig();
    await rig.deploy(labelled(Spec.Labels['shoal.http.error-page']));
    expect(rig.routeOf().rules.errorPage).toBe('<p>ä');
  });

  test.each([
    [undefined, 'no such file'],
    ['<'.repeat(32_769), 'at most 32768'],
    ['text', 'must be HTML'],
  ])('%#: a bad file is refused with its key', (content, text) => {
    expect(JSON.stringify(translate(content).findings)).toMatch(new RegExp(`error_page.*${text}`));
  });

  test('a bad label is refused by the plan', async () => {
    expect(await new Rig().errorsOf(labelled('<ä'.repeat(11_000)))).toContain(
      'label shoal.http.error-page: the page has 33000 bytes',
    );
    expect(await new Rig().errorsOf(labelled('./e.html'))).toContain("must hold the page's HTML");
  });
});

describe('a password on a route that does not name tls', () => {
  const more = { secrets: { staff: { name: 'shop_staff', content: 'ann:right' } } };
  const admin = (keys = {}) =>
    routed({ host: 'a.test', path: '/a', auth: 'secret:staff', ...keys });
  const refusal = /password of a.test would travel over plain HTTP.*"tls: auto".*"tls: off"/;

  test('needs a certificate of its host, or tls: off', async () => {
    const rig = new Rig();
    expect(await rig.errorsOf({ admin: admin() }, more)).toMatch(refusal);
    await rig.deploy({ admin: admin({ tls: 'off' }) }, more);
    expect(rig.routeOf('admin').guards.unnamedTls).toBe(UnnamedTls.tlsNamed);
    await rig.deploy({ admin: admin(), ...site({ host: '*.test', tls: 'internal' }) }, more);
    expect(rig.routeOf('admin').guards.unnamedTls).toBe(UnnamedTls.tlsRequired);
    expect(await rig.errorsOf({ admin: admin(), ...site({}) }, more)).toMatch(refusal);
  });

  test('still needs HTTPS after a rollback has kept it', async () => {
    const rig = new Rig();
    const web = site({ tls: 'internal' });
    await rig.deploy({ admin: routed({ host: 'a.test', path: '/a' }), ...web }, more);
    await rig.deploy({ admin: { ...admin(), image: 'admin:crash' }, ...web }, more);
    expect(rig.named('admin').current.spec.task.container.image).toMatch(/^admin:1/);
    expect(rig.routeOf('admin').guards.unnamedTls).toBe(UnnamedTls.tlsRequired);
  });

  test('of 0.7.0 can be updated and rolled back, until its route changes', async () => {
    const rig = new Rig({ level: 7 });
    await rig.deploy({ admin: admin() }, more);
    const value = { ...rig.view.cluster().lifecycle, level: 8 };
    rig.fixture.change({ ops: [putValue('c1', { kind: 'clusterLifecycle', value })] });
    expect(rig.routeOf('admin').guards.unnamedTls).toBe(UnnamedTls.tlsPreferred);
    const updated = await rig.deploy({ admin: { ...admin(), image: 'admin:2' } }, more);
    expect([updated.State, (await rig.rollBack()).State]).toEqual(['succeeded', 'succeeded']);
    expect(await rig.errorsOf({ admin: admin({ compress: true }) }, more)).toMatch(refusal);
  });
});
