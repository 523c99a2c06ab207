import { describe, expect, it } from 'vitest';
import { newProxyCertificates } from '../../../../../proto/gen/node.ts';
import * as specs from '../../../../../proto/gen/specs.ts';
import { loginTimeoutMs } from '../../../../../worker/proxy/http/login-check.ts';
import { head, never, ok, route, Stage, statuses } from './stage.ts';

const headers = ['Remote-User', 'Remote-Groups', 'X-Forwarded-Email'];
const forwardAuth = specs.newForwardAuth({ service: 'login', port: 80, path: '/check?a', headers });
const rules = specs.newRouteRules({ identityHeaders: headers });
const guarded = (fields = {}, tasks = [1]) =>
  route(tasks, { rules, guards: specs.newRouteGuards({ forwardAuth }), ...fields });
const login = (tasks = [2], fields = {}) =>
  route(tasks, { hosts: [], port: 80, ...fields }, 'login');
const admit = 'HTTP/1.1 202 OK\r\nremote-user: ann\r\nX-Other: 1\r\nContent-Length: 2\r\n\r\nhi';
const deny =
  'HTTP/1.1 302 Found\r\nLocation: /in\r\nSet-Cookie: csrf=1\r\nContent-Length: 4\r\n\r\n';
const upgrade = ['Connection: Upgrade', 'Upgrade: websocket'];
const trusted = { trustedProxies: ['192.168.0.9'] };

/** Task 1 is the application, and task 2 the login service. */
async function start(answer, routes = [guarded(), login()], settings = {}) {
  const stage = await Stage.start(2);
  await stage.route(routes, settings);
  stage.answer = ({ task, peer }) => (task === 2 ? answer && peer.say(answer) : peer.say(ok));
  return stage;
}

const tasksOf = (stage) => stage.arrivals.map(({ task }) => task);

it('asks about the request that is routed, whatever a trusted proxy claims', async () => {
  const routes = [guarded({ pathPrefix: '/app', stripPath: true }), login()];
  await using stage = await start(admit, routes, { ...trusted, accessLog: true });
  const claims = ['Forwarded', 'X-Original-URL', 'X_Original_Method', 'X-Rewrite-Url']
    .concat(['Method', 'Host', 'Uri', 'Prefix'].map((name) => `X-Forwarded-${name}`))
    .map((name) => `${name}: forged\r\n`);
  const client = await stage.send(
    `DELETE /app/a?b HTTP/1.1\r\nHost: WEB.test.:8080\r\nCookie: s=1\r\n${claims.join('')}X-Forwarded-For: 10.0.0.9, 1.2.3.4\r\nX-Forwarded-Proto: https\r\nExpect: 100-continue\r\nContent-Length: 4\r\n\r\nbody`,
  );
  expect(stage.arrivals[0].peer.text.split('\r\n')).toEqual([
    'GET /check?a HTTP/1.1',
    'Host: web.test:8080',
    'Cookie: s=1',
    'X-Forwarded-Method: DELETE',
    'X-Forwarded-Proto: https',
    'X-Forwarded-Host: web.test:8080',
    'X-Forwarded-Uri: /app/a?b',
    'X-Forwarded-For: 1.2.3.4',
    'X-Real-IP: 1.2.3.4',
    'Forwarded: for=1.2.3.4;host="web.test:8080";proto=https',
    '',
    '',
  ]);
  expect(stage.task.text).toMatch(/^DELETE \/a\?b .*\r\nremote-user: ann\r\n.*body$/s);
  expect(stage.task.text).not.toContain('X-Other');
  expect([statuses(client), stage.accessLog.length]).toEqual([[200], 1]);
});

it.each([
  ['the route with the login', guarded()],
  ['another route of the service', route([1], { rules })],
])("keeps a visitor's identity headers from the task on %s", async (_, config) => {
  await using stage = await start(admit, [config, login()], trusted);
  const names = [...headers, 'Remote_User', 'REMOTE.GROUPS', 'X_Forwarded_Email'];
  const lines = names.map((name) => `${name}: forged`);
  const first = head('POST /', ...lines, 'Connection: X-A', 'Transfer-Encoding: chunked');
  await stage.send(`${first}0\r\nRemote_User: forged\r\n\r\n`);
  expect(stage.arrivals.at(-1).task).toBe(1);
  expect(stage.task.text).toMatch(/\r\n0\r\n\r\n$/);
  expect(stage.task.text).not.toContain('forged');
});

it.each([
  ['the route with the login', '/'],
  ['another route of the service', '/open'],
])('removes the usual identity headers without identity_headers on %s', async (_, path) => {
  const guards = specs.newRouteGuards({ forwardAuth: { ...forwardAuth, headers: [] } });
  const routes = [
    guarded({ guards, rules: specs.newRouteRules() }),
    route([1], { name: 'open', pathPrefix: '/open' }),
    login(),
  ];
  await using stage = await start('HTTP/1.1 204 OK\r\n\r\n', routes, trusted);
  const lines = ['Remote-User', 'Remote_Groups', 'X-Auth-Request-Email', 'X-authentik-uid']
    .concat(['X-WEBAUTH-USER', 'X_Webauth_User', 'X-Forwarded-User', 'X-User-Id', 'X-Email'])
    .map((name) => `${name}: forged`);
  await stage.send(head(`GET ${path}`, ...lines, 'X-Auth-Token: own'));
  expect(stage.arrivals.map(({ peer }) => peer.text).join()).not.toContain('forged');
  expect(stage.task.text).toContain('X-Auth-Token: own');
});

it('leaves the usual identity headers to a service without a login', async () => {
  await using stage = await start(admit, [route([1])]);
  await stage.send(head('GET /', 'Remote-User: own'));
  expect(stage.task.text).toContain('Remote-User: own');
});

it("removes the headers that the login's answer has, except those of the transport", async () => {
  const own = ['User-Agent: curl', 'Content-Type: text/plain', 'X-Forwarded-Proto: https'];
  const answer = ['HTTP/1.1 204 OK', 'X-Tenant: a', 'X-Forwarded-Team: b', ...own, '\r\n'];
  await using stage = await start(answer.join('\r\n'), undefined, trusted);
  const forged = ['X-Tenant', 'x_tenant', 'X-Forwarded-Team'].map((name) => `${name}: forged`);
  const first = head('POST /', ...forged, ...own, 'Transfer-Encoding: chunked');
  await stage.send(`${first}0\r\nX-Tenant: forged\r\n\r\n`);
  expect(stage.task.text).not.toContain('forged');
  for (const line of own) expect(stage.task.text.toLowerCase()).toContain(line.toLowerCase());
});

it.each([
  [4180, '/', 'DELETE'],
  [80, '/oauth2/auth?allowed_groups=a', 'DELETE'],
  [80, '/api/authz/forward-auth', 'GET'],
])('asks the login at %i%s about a DELETE with %s', async (port, path, method) => {
  const guards = specs.newRouteGuards({ forwardAuth: { ...forwardAuth, port, path } });
  await using stage = await start(admit, [guarded({ guards }), login([2], { port })]);
  await stage.send(`${head('DELETE /a', 'Content-Length: 4')}body`);
  expect(stage.arrivals[0].peer.text).toMatch(new RegExp(`^${method} .*\r\n\r\n$`, 's'));
  expect(stage.task.text).toMatch(/^DELETE \/a .*body$/s);
});

it('lets no visitor remove the identity through Connection', async () => {
  await using stage = await start(admit);
  await stage.send(head('GET /', 'Connection: remote-user'));
  expect(stage.task.text).toContain('remote-user: ann');
});

describe('an answer other than 2xx', () => {
  it.each([
    ['GET', [], `${deny}away`],
    ['HEAD', [], deny],
    ['GET', upgrade, `${deny}away`],
  ])('goes to the visitor of %s %j', async (method, lines, expected) => {
    await using stage = await start(`HTTP/1.1 103 Hint\r\n\r\n${deny}away`);
    const request = head(`${method} /`, ...lines);
    expect((await stage.send(request + request)).text).toBe(expected + expected);
    expect(tasksOf(stage)).toEqual([2, 2]);
  });

  it.each([304, 401, 500])('keeps its status %i, and wakes no task', async (status) => {
    const routes = [guarded({ holdsRequests: true }, []), login()];
    await using stage = await start(`HTTP/1.1 ${status} No\r\nContent-Length: 0\r\n\r\n`, routes);
    expect(statuses(await stage.send(head()))).toEqual([status]);
    const { versions } = await stage.proxy.nextTraffic(false, never);
    expect(versions.map(({ serviceId }) => serviceId)).toEqual(['id-login']);
  });

  it("gets the route's response headers, except for a lifetime and cookies", async () => {
    const responseHeaders = [
      specs.newHeaderRule({ name: 'Cache-Control', value: 'max-age=9999' }),
      specs.newHeaderRule({ name: 'Set-Cookie', value: 'consent=1' }),
      specs.newHeaderRule({ name: 'X-Frame-Options', value: 'DENY' }),
    ];
    const routes = [guarded({ rules: { ...rules, responseHeaders } }), login()];
    await using stage = await start(`${deny}away`, routes);
    const { text } = await stage.send(head());
    expect(text).toContain('X-Frame-Options: DENY');
    expect(text).toContain('Set-Cookie: csrf=1');
    expect(text).not.toContain('max-age');
  });

  it('is passed on at the pace of the visitor', async () => {
    await using stage = await start('HTTP/1.1 401 No\r\nContent-Length: 4000000\r\n\r\n');
    const client = await stage.send(head());
    client.stream.pause();
    for (let count = 0; count < 4; count += 1) await stage.say(stage.task, 'x'.repeat(1e6));
    expect(client.text.length).toBeLessThan(1e6);
    client.stream.resume();
    await stage.clock.advance(0);
    expect(client.text.split('\r\n\r\n')[1]).toHaveLength(4e6);
  });
});

it.each([
  [200, [1], []],
  [101, [1], upgrade],
  [502, [3], []],
])('gives the cookies of a 2xx answer to the visitor with a %i', async (status, tasks, lines) => {
  const cookies = 'Set-Cookie: a=1\r\nSet-Cookie: b=2\r\n';
  await using stage = await start('', [guarded({}, tasks), login()]);
  const own = status === 101 ? 'HTTP/1.1 101 Go\r\nUpgrade: websocket\r\n\r\n' : ok;
  stage.answer = ({ task, peer }) =>
    peer.say(task === 2 ? `HTTP/1.1 204 OK\r\n${cookies}\r\n` : own);
  const client = await stage.send(head('GET /', ...lines));
  await stage.clock.advance(5000);
  expect(statuses(client)).toEqual([status]);
  expect(client.text).toContain(`${cookies}Cache-Control: private\r\n`);
});

it.each([
  ['does not exist', admit, []],
  ['has no route to the port', admit, [login([2], { port: 81 })]],
  ['has no task', admit, [login([])]],
  ['does not listen', admit, [login([3])]],
  ['never wakes', admit, [login([], { holdsRequests: true })]],
  ['stays silent', '', [login()]],
  ['speaks no HTTP', 'SSH-2.0\r\n\r\n', [login()]],
  ['switches protocols', 'HTTP/1.1 101 Go\r\nUpgrade: websocket\r\n\r\n', [login()]],
  ['does not finish a 2xx answer', admit.slice(0, -1), [login()]],
])('answers 503 if the login service %s', async (_, answer, routes) => {
  await using stage = await start(answer, [guarded({ timeoutMs: 1000 }), ...routes]);
  const client = await stage.send(head());
  await stage.clock.advance(2 * loginTimeoutMs + 3000);
  expect(client.text).toMatch(/^HTTP\/1.1 503 .*the login service cannot be reached\n$/s);
  expect(tasksOf(stage)).not.toContain(1);
});

it('wakes a sleeping login service, and then the site', async () => {
  const asleep = { holdsRequests: true };
  await using stage = await start(admit, [guarded(asleep, []), login([], asleep)]);
  const waiting = async () =>
    (await stage.proxy.nextTraffic(false, never)).versions.flatMap((one) =>
      one.inFlight > 0 ? one.serviceId : [],
    );
  const client = await stage.send(`${head('POST /', 'Content-Length: 4')}body`);
  expect(await waiting()).toEqual(['id-login']);
  await stage.clock.advance(loginTimeoutMs + 5000);
  await stage.route([guarded(asleep, []), login([2], asleep)]);
  expect(await waiting()).toEqual(['id-web.test']);
  await stage.route([guarded(asleep), login([2], asleep)]);
  expect([statuses(client), tasksOf(stage)]).toEqual([[200], [2, 1]]);
  expect(stage.task.text).toMatch(/remote-user: ann.*body$/s);
});

it('drops the request of a visitor who closes while the login service wakes', async () => {
  await using stage = await start(admit, [guarded(), login([], { holdsRequests: true })]);
  (await stage.send(head('POST /'))).stream.end();
  await stage.clock.advance(1000);
  await stage.route([guarded(), login()]);
  expect(tasksOf(stage)).toEqual([]);
});

it('ends the check of a visitor who leaves', async () => {
  await using stage = await start('');
  (await stage.send(head())).stream.destroy();
  await stage.clock.advance(0);
  expect((await stage.proxy.stats(never)).tasks).toEqual([]);
});

it('asks after a right password, and not after a wrong one', async () => {
  const guards = specs.newRouteGuards({ forwardAuth, authSecret: 's', authSecretId: 's' });
  await using stage = await start(`${deny}away`, [guarded({ guards }), login()]);
  const userLists = [{ secretId: 's', users: [{ name: 'a', password: 'b' }] }];
  stage.proxy.setCertificates(newProxyCertificates({ userLists }));
  const as = (user) => head('GET /', `Authorization: Basic ${btoa(user)}`);
  expect(statuses(await stage.send(as('a:x') + as('a:b') + as('a:b')))).toEqual([401, 302, 302]);
  expect(tasksOf(stage)).toEqual([2, 2]);
});

it.each([
  ...['/public/../admin', '/public/%2e%2e/admin', '/public/..;/admin', '//admin', '/%61dmin']
    .concat(['/api/%41dmin', '/admin;x', '/admin%2Fx', '/\\admin', '/%c0%ae/'])
    .concat(['/wp%2Dadmin', '/admin%2Ephp', '/%5Fadmin', '/%7Eann'])
    .map((path) => [path, 400]),
  ...['/caf%C3%A9', '/my%20file', '/api/a%2Fb', '/a//b;c', '/a?/../%61'].map((path) => [path, 200]),
])('answers the path %s with %i', async (path, status) => {
  await using stage = await start(admit);
  expect(statuses(await stage.send(head(`GET ${path}`)))).toEqual([status]);
  expect(tasksOf(stage)).toEqual(status === 200 ? [2, 1] : []);
});

it.each([true, false])(
  "guards the segment after the route's path, with stripPath %s",
  async (stripPath) => {
    await using stage = await start(admit, [guarded({ pathPrefix: '/app', stripPath }), login()]);
    for (const rest of ['//admin', '/admin;x', '/admin%2Fx', '/\\admin'])
      expect(statuses(await stage.send(head(`GET /app${rest}`)))).toEqual([400]);
    expect(statuses(await stage.send(head('GET /app/api/a%2Fb')))).toEqual([200]);
  },
);

it.each([{ forwardAuth }, { allow: ['192.0.2.1'] }, { authSecret: 's', authSecretId: 's' }])(
  'refuses a path that apart from case belongs to a route with %j',
  async (keys) => {
    const guards = specs.newRouteGuards(keys);
    const at = (pathPrefix, fields = {}) => route([1], { name: pathPrefix, pathPrefix, ...fields });
    const closed = [at('/users', { guards }), at('/Admin', { guards })];
    const open = [at('/users/open'), at('/docs'), login()];
    await using stage = await start(admit, [at('/'), ...closed, ...open]);
    const ask = async (...paths) =>
      statuses(await stage.send(paths.map((path) => head(`GET ${path}`)).join('')));
    for (const path of ['/Users', '/USERS/1?a', '/%55sers', '/Users;a', '/admin'])
      expect(await ask(path)).toEqual([400]);
    expect(await ask('/Users2', '/Docs', '/users/open/A', '/?/Users')).toEqual([
      200, 200, 200, 200,
    ]);
    await stage.route([at('/', { hosts: ['*.test'] }), ...closed]);
    expect(await ask('/Users')).toEqual([400]);
    await stage.route([at('/', { guards }), ...closed, login()]);
    expect(await ask('/Users')).toEqual([expect.toBeOneOf([200, 403, 503])]);
  },
);

describe('a response that the application makes public', () => {
  const caching = [
    'Cache-Control: public, max-age=600, s-maxage=900',
    'cache-control: private="a, b", no-transform',
    'CDN-Cache-Control: max-age=600',
    'Surrogate-Control: max-age=600',
  ];
  const hidden = ['Cache-Control: private, max-age=600, no-transform'];
  const responseHeaders = [specs.newHeaderRule({ name: 'Cache-Control', value: 'public' })];
  const ruled = guarded({ rules: { ...rules, responseHeaders } });
  const only = (guards) => route([1], { guards: specs.newRouteGuards(guards) });

  it.each([
    ['is private behind a login', guarded(), '', hidden],
    ['is private behind a password', only({ authSecret: 's', authSecretId: 's' }), '', hidden],
    ['is private behind an allow list and a CDN', only({ allow: ['192.0.2.1'] }), '', hidden],
    ['stays public behind a limit', only({ connections: 5 }), '', caching],
    ["follows the route's rule", ruled, '', ['Cache-Control: public']],
    [
      'is private with a cookie of the login',
      ruled,
      'Set-Cookie: a=1\r\n',
      ['Cache-Control: private'],
    ],
  ])('%s', async (_, config, cookie, expected) => {
    await using stage = await start('', [config, login()], trusted);
    const userLists = [{ secretId: 's', users: [{ name: 'a', password: 'b' }] }];
    stage.proxy.setCertificates(newProxyCertificates({ userLists }));
    stage.answer = ({ task, peer }) =>
      peer.say(`HTTP/1.1 204 OK\r\n${task === 2 ? cookie : `${caching.join('\r\n')}\r\n`}\r\n`);
    const lines = [`Authorization: Basic ${btoa('a:b')}`, 'X-Forwarded-For: 192.0.2.1'];
    const { text } = await stage.send(head('GET /', ...lines));
    expect(text.match(/^.*-control:.*/gim)).toEqual(expected);
  });
});

it('gives the login service credentials, but no identity header of either service', async () => {
  const naming = (...identityHeaders) => ({ rules: specs.newRouteRules({ identityHeaders }) });
  const routes = [
    guarded(naming('Remote-User', 'Authorization', 'Cookie')),
    login([2], naming('X-Admin')),
  ];
  await using stage = await start(admit, routes);
  const forged = ['Remote-User', 'Remote_User', 'X_Admin'].map((name) => `${name}: forged`);
  await stage.send(head('GET /', ...forged, 'Authorization: Bearer a', 'Cookie: s=1'));
  expect(stage.arrivals[0].peer.text).toContain('Authorization: Bearer a\r\nCookie: s=1\r\n');
  expect(stage.arrivals[0].peer.text).not.toContain('forged');
});

describe('a request that is open while its route changes', () => {
  const limited = { guards: specs.newRouteGuards({ maxBodyBytes: 1000 }) };
  const requestHeaders = [specs.newHeaderRule({ name: 'Remote-User' })];
  const stripping = { rules: specs.newRouteRules({ requestHeaders }) };
  const breakOff = ({ stream }) => stream.destroy();
  const miss = (peer) => peer.say('HTTP/1.1 404 No\r\nContent-Length: 0\r\n\r\n');
  const mixed = guarded({}, [1, 3]);
  const rolling = {
    ...mixed,
    backends: mixed.backends.map((one, at) => ({ ...one, isOutdated: at === 0 })),
  };

  it.each([
    [
      'is not resent past a new login',
      [route([1])],
      [guarded({}, [3]), login()],
      breakOff,
      503,
      [1],
    ],
    ['is resent past a new limit', [route([1])], [route([3], limited)], breakOff, 200, [1, 3]],
    [
      'does not ask the other version past a new login',
      [route([1])],
      [rolling, login()],
      miss,
      503,
      [1],
    ],
    [
      'does not go on from its login past a new header rule',
      [guarded(), login()],
      [guarded({ rules: { ...rules, requestHeaders } }, [3]), login()],
      (peer) => peer.say(admit),
      503,
      [2],
    ],
    [
      'has its check resent whatever guards the login service gets',
      [guarded(), login()],
      [guarded(), login([3], stripping)],
      breakOff,
      200,
      [2, 3, 1],
    ],
  ])('%s', async (_, before, after, act, status, tasks) => {
    await using stage = await Stage.start(3);
    await stage.route(before);
    stage.answer = ({ peer }) => stage.arrivals.length > 1 && peer.say(ok);
    const client = await stage.send(head('GET /', 'Remote-User: forged'));
    await stage.route(after);
    act(stage.arrivals[0].peer);
    await stage.clock.advance(100);
    expect([statuses(client), tasksOf(stage)]).toEqual([[status], tasks]);
  });

  it.each([{ rules }, stripping])(
    '%#: is not released with a header that is now removed',
    async (fields) => {
      await using stage = await start(admit, [route([], { holdsRequests: true })]);
      const client = await stage.send(head('GET /', 'Remote-User: forged'));
      await stage.route([route([1], { holdsRequests: true, ...fields })]);
      await stage.clock.advance(100);
      expect([statuses(client), tasksOf(stage)]).toEqual([[503], []]);
    },
  );
});
