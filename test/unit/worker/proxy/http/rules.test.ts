import { describe, expect, it } from 'vitest';
import {
  newMaintenance,
  newHeaderRule,
  newRouteGuards,
  newRouteRules,
} from '../../../../../proto/gen/specs.ts';
import { parseRedirects } from '../../../../../manager/specs/routes/redirect-labels.ts';
import { head, never, route, Stage, statuses } from './stage.ts';

const headers = (all) => Object.entries(all).map(([name, value]) => newHeaderRule({ name, value }));

describe('header rules', () => {
  const rules = newRouteRules({
    requestHeaders: headers({ 'X-Tier': 'web', 'X-Admin': '' }),
    responseHeaders: headers({ 'X-Frame-Options': 'DENY', Server: '', 'Cache-Control': 'public' }),
  });

  it('replace and remove request headers in every spelling, also in the trailers', async () => {
    await using stage = await Stage.start(1, { rules });
    const lines = ['x-tier: forged', 'X_Admin: forged', 'X.ADMIN: forged', 'X-Admins: kept'];
    const start = head('POST /', ...lines, 'Connection: x-tier', 'Transfer-Encoding: chunked');
    await stage.send(`${start}0\r\nX-Admin: forged\r\nX-Sum: 1\r\n\r\n`);
    expect(stage.task.text).toMatch(
      /X-Admins: kept\r\nX-Tier: web\r\n.*\r\n0\r\nX-Sum: 1\r\n\r\n$/s,
    );
    expect(stage.task.text).not.toContain('forged');
  });

  it.each([
    ['200 OK\r\nContent-Length: 0', []],
    ['101 Go\r\nUpgrade: websocket', ['Connection: Upgrade', 'Upgrade: websocket']],
  ])('change the response %j', async (start, lines) => {
    await using stage = await Stage.start(1, { rules });
    stage.answer = ({ peer }) =>
      peer.say(`HTTP/1.1 ${start}\r\nserver: old\r\nx-frame-options: old\r\n\r\n`);
    const { text } = await stage.send(head('GET /', ...lines));
    expect(text).toContain(`${start.split('\r')[0]}\r\nX-Frame-Options: DENY\r\n`);
    expect(text).not.toContain('old');
    expect(stage.task.text).toContain('X-Tier: web');
  });

  it.each([
    [503, '/', route([], { rules })],
    [502, '/', route([2], { rules })],
    [400, '/%zz', route([1], { rules })],
    [308, '/', route([1], { rules, tls: true })],
    [403, '/', route([1], { rules, guards: newRouteGuards({ allow: ['::1'] }) })],
  ])("go on the proxy's own %i", async (status, path, config) => {
    await using stage = await Stage.start(1);
    await stage.route([config]);
    const client = await stage.send(head(`GET ${path}`));
    await stage.clock.advance(5000);
    expect(client.text).toMatch(new RegExp(`^HTTP/1.1 ${status} .*X-Frame-Options: DENY`, 's'));
    expect(client.text.includes('Cache-Control: public')).toBe(status < 400);
  });
});

describe('redirects', () => {
  const all = {
    '/old/*': '/new/*',
    '/old/kept': '/here?a=1#top 302',
    '/old/deep/*': '/flat',
    '/root/*': '/*',
    '/out/*': 'https://blog.test/*',
  };
  const rules = newRouteRules({ redirects: parseRedirects(Object.entries(all), '/') });

  it.each([
    ['/old', '308 /new'],
    ['/old/', '308 /new/'],
    ['/old/a%20b/c?d=/e', '308 /new/a%20b/c?d=/e'],
    ['/old/kept?b=2', '302 /here?a=1&b=2#top'],
    ['/old/kept/more', '308 /new/kept/more'],
    ['/old/deep/x?y', '308 /flat?y'],
    ['/older', '503 undefined'],
    ['/root', '308 /'],
    ['/root//evil.test', '308 /evil.test'],
    ['/root/\\/evil.test', '308 /evil.test'],
    ['/root/%0d%0aA:b', '308 /%0d%0aA:b'],
    ['/out/@evil.test', '308 https://blog.test/@evil.test'],
    ['/out.evil.test', '503 undefined'],
    ['/out?@evil.test', '308 https://blog.test?@evil.test'],
  ])('%s gets %s, even without a task', async (path, expected) => {
    await using stage = await Stage.start(0, { rules });
    const { text } = await stage.send(head(`GET ${path}`));
    expect(`${text.slice(9, 12)} ${/Location: (.*)/.exec(text)?.[1]}`).toBe(expected);
  });
});

const browser = 'Accept: text/html,application/xhtml+xml,*/*;q=0.8';

describe('maintenance', () => {
  const maintenance = newMaintenance({
    allow: ['1.2.3.0/24'],
    retryAfterSeconds: 90,
    message: '<b>Größer</b> {{host}}',
  });

  it('answers 503 except to the listed addresses, and neither counts nor wakes', async () => {
    await using stage = await Stage.start(1);
    await stage.route([route([1], { maintenance, holdsRequests: true })], {
      trustedProxies: ['192.168.0.9'],
    });
    const before = await stage.proxy.stats(never);
    const upgrade = head('GET /', 'Connection: Upgrade', 'Upgrade: websocket');
    const client = await stage.send(head('GET /', 'X-Forwarded-For: 1.2.3.4, 9.9.9.9') + upgrade);
    expect(statuses(client)).toEqual([503, 503]);
    expect(client.text).toMatch(/Retry-After: 90\r\n.*\r\n\r\nthe site is under maintenance\n$/s);
    const { http, refusals } = await stage.proxy.stats(never);
    expect(http).toEqual(before.http);
    expect(refusals).toMatchObject([{ guard: 'maintenance', count: 2 }]);
    expect(statuses(await stage.send(head('GET /', 'X-Forwarded-For: 1.2.3.4')))).toEqual([200]);
    const { versions } = await stage.proxy.nextTraffic(false, never);
    expect(versions).toMatchObject([{ requests: 1, errors: 0 }]);
  });

  it("shows its message and the request as text in the route's own page", async () => {
    const rules = newRouteRules({
      errorPage: '<p>{{status}} {{ message }} {{host}}{{path}} {{other}}',
    });
    await using stage = await Stage.start(1, { maintenance, rules });
    const { text } = await stage.send(head('GET /"><script>?q', browser));
    const page =
      '<p>503 &#60;b&#62;Größer&#60;/b&#62; {{host}} web.test/&#34;&#62;&#60;script&#62; {{other}}';
    expect(text).toContain(`Content-Length: ${Buffer.byteLength(page)}\r\n`);
    expect(text).toContain('&#60;/b&#62; {{host}} web.test/&#34;&#62;&#60;script&#62; {{other}}');
  });
});

it.each([
  [
    'GET /',
    browser,
    /^HTTP\/1.1 503 .*text\/html.*no-store.*<h1>Temporarily unavailable.*no healthy task/s,
  ],
  ['HEAD /', browser, /^HTTP\/1.1 503 .*text\/html.*\r\n\r\n$/s],
  ['GET /', 'Accept: */*', /text\/plain.*\r\n\r\nthe service has no healthy task\n$/s],
  ['GET /', 'Accept: text/html;q=0, */*', /text\/plain/],
  ['GET /.well-known/shoal/health', browser, /text\/plain/],
])("the proxy's own answer to %s with %s", async (start, accept, expected) => {
  await using stage = await Stage.start(0);
  expect((await stage.send(head(start, accept))).text).toMatch(expected);
});
