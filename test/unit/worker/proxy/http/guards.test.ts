// The guards of a route and the limits of a client, over HTTP/1.1 on a virtual network.
import { describe, expect, it } from 'vitest';
import { newProxyCertificates, newProxyChallenge } from '../../../../../proto/gen/node.ts';
import { newRouteGuards, UnnamedTls } from '../../../../../proto/gen/specs.ts';
import {
  RateLimiter,
  rateLimiterGeneration,
} from '../../../../../worker/dataplane/http/rate-limiter.ts';
import { proxyHeader, readProxyHeader } from '../../../../../worker/dataplane/proxy-header.ts';
import { head, never, route, Stage, statuses } from './stage.ts';

const trusted = { trustedProxies: ['192.168.0.9'] };
const balanced = { proxyProtocolFrom: ['192.168.0.0/24'] };
const auth = { authSecret: 'users', authSecretId: 'id' };
const userLists = [{ secretId: 'id', users: [{ name: 'ann', password: 'right' }] }];
const upgrade = ['Connection: Upgrade', 'Upgrade: websocket'];
const switched = `HTTP/1.1 101 Switching\r\n${upgrade.join('\r\n')}\r\n\r\n`;
const from = (address) => head('GET /', `X-Forwarded-For: ${address}`);
const basic = (text) => `Authorization: Basic ${new TextEncoder().encode(text).toBase64()}`;
const announce = (address) => `PROXY TCP4 ${address} 192.168.0.1 5000 80\r\n`;

async function guarded(guards?, settings = {}, fields = {}) {
  const stage = await Stage.start(1);
  await stage.route(
    [route([1], { guards: guards && newRouteGuards(guards), ...fields })],
    settings,
  );
  return stage;
}

/** Sends each text on a connection of its own. A connection without a response gives 0. */
async function each(stage, ...texts) {
  const codes: number[] = [];
  for (const text of texts) codes.push(statuses(await stage.send(text))[0] ?? 0);
  return codes;
}

describe('a container', () => {
  const containerSubnets = ['192.168.0.1/24'];

  it.each([
    ['192.168.0.0/16', 403],
    ['192.168.0.0/24', 200],
    ['192.168.0.9', 200],
    ['0.0.0.0/0', 200],
  ])('gets from allow: %s the status %i', async (range, status) => {
    await using stage = await guarded({ allow: [range] }, { containerSubnets });
    expect(await each(stage, head())).toEqual([status]);
  });

  it.each([
    ['192.168.0.0/16', [403, 400]],
    ['192.168.0.0/24', [200, 200]],
  ])('that names an allowed client as a proxy in %s gets %j', async (range, expected) => {
    const guards = { allow: ['192.0.2.1'] };
    await using http = await guarded(guards, { containerSubnets, trustedProxies: [range] });
    await using tcp = await guarded(guards, { containerSubnets, proxyProtocolFrom: [range] });
    const relayed = await each(http, from('192.0.2.1'));
    expect([...relayed, ...(await each(tcp, announce('192.0.2.1') + head()))]).toEqual(expected);
  });
});

describe('a password on a route that does not name tls', () => {
  const { tlsNamed, tlsPreferred, tlsRequired } = UnnamedTls;
  const secure = head('GET /', 'X-Forwarded-Proto: https');

  it.each([
    ['with tls: off', tlsNamed, true, {}, [401, 401]],
    ['of 0.7.0', tlsPreferred, true, {}, [308, 401]],
    ['of 0.7.0 without a certificate', tlsPreferred, false, {}, [401, 401]],
    ['that is new', tlsRequired, true, {}, [308, 403]],
    ['that is new, behind a CDN', tlsRequired, true, trusted, [308, 401]],
    ['that has lost its certificate', tlsRequired, false, trusted, [503, 401]],
  ])('%s', async (_, unnamedTls, tls, settings, expected) => {
    await using stage = await Stage.start(1);
    const own = route([1], { guards: newRouteGuards({ ...auth, unnamedTls }) });
    await stage.route([own, route([1], { name: 'b', pathPrefix: '/b', tls })], settings);
    stage.proxy.setCertificates(newProxyCertificates({ userLists }));
    expect(await each(stage, head(), secure)).toEqual(expected);
    const { text } = await stage.send(head('GET /a?b'));
    expect(text.includes('Location: https://web.test/a?b')).toBe(expected[0] === 308);
  });
});

describe('the allow-list', () => {
  const allow = ['10.1.0.0/16', '2001:db8::/32'];

  it('ignores the forwarding headers and the PROXY header of a client that is not trusted', async () => {
    await using stage = await guarded({ allow });
    expect(await each(stage, from('10.1.0.1'), announce('10.1.0.1') + head())).toEqual([403, 400]);
    expect((await stage.proxy.stats(never)).refusals).toEqual([{ guard: 'allow', count: 1 }]);
  });

  it.each([
    ['10.1.0.1', 200],
    ['10.1.0.1:5000', 200],
    ['::ffff:10.1.0.1', 200],
    ['[2001:db8::1]:5000', 200],
    ['10.1.0.1, 10.2.0.1', 403],
    ['unknown', 403],
  ])(
    'judges the client %s of a trusted proxy that is itself allowed: %i',
    async (client, status) => {
      await using stage = await guarded({ allow: [...allow, '192.168.0.9'] }, trusted);
      expect(await each(stage, from(client))).toEqual([status]);
    },
  );

  it('does not take a relayed request without X-Forwarded-For for one of the trusted proxy', async () => {
    await using stage = await guarded({ allow: ['192.168.0.9'] }, trusted);
    const relayed = ['X-Real-IP: 10.2.0.1', 'Forwarded: for=10.2.0.1'];
    const requests = [head(), ...relayed.map((line) => head('GET /', line))];
    expect(await each(stage, ...requests)).toEqual([200, 403, 403]);
  });

  it('reads an IPv4-mapped range as the IPv4 range', async () => {
    const settings = { trustedProxies: ['::ffff:192.168.0.9'] };
    await using stage = await guarded({ allow: ['::ffff:10.1.0.0/112'] }, settings);
    const clients = ['10.1.0.1', '::ffff:10.1.0.1', '10.2.0.1'];
    expect(await each(stage, ...clients.map(from))).toEqual([200, 200, 403]);
  });
});

it('logs the refused client, not the trusted proxy that relays it', async () => {
  await using stage = await guarded({ allow: ['10.1.0.1'] }, { ...trusted, accessLog: true });
  await each(stage, from('10.2.0.1'));
  expect(JSON.parse(stage.accessLog[0] ?? '')).toMatchObject({ client: '10.2.0.1', status: 403 });
});

it('lets an ACME challenge pass every guard', async () => {
  await using stage = await guarded({ allow: ['10.0.0.1'], ...auth, redirectFrom: ['web.test'] });
  const challenges = [newProxyChallenge({ host: 'web.test', token: 't', keyAuthorization: 'k' })];
  stage.proxy.setCertificates(newProxyCertificates({ challenges }));
  const get = (token) => head(`GET /.well-known/acme-challenge/${token}`);
  expect(await each(stage, get('t'), get('other'))).toEqual([200, 403]);
});

it.each([
  [false, 'http://main.test:8080/a?b'],
  [true, 'https://main.test/a?b'],
])('redirects another host name in one step, with TLS %s', async (tls, url) => {
  const guards = { redirectFrom: ['web.test'], redirectTo: 'main.test' };
  await using stage = await guarded(guards, {}, { tls, hosts: ['main.test', 'web.test'] });
  const client = await stage.send('GET /a?b HTTP/1.1\r\nHost: web.test:8080\r\n\r\n');
  expect([statuses(client), /Location: (.*)/.exec(client.text)?.[1]]).toEqual([[308], url]);
});

describe('the rate limit', () => {
  const rate = { rateRequests: 3, ratePeriodMs: 60_000 };

  it('allows a burst, says when to retry, and survives a change of the routes', async () => {
    await using stage = await guarded(rate);
    expect(await each(stage, head(), head(), head())).toEqual([200, 200, 200]);
    await stage.route([route([1], { guards: newRouteGuards(rate) })]);
    expect((await stage.send(head())).text).toMatch(/^HTTP\/1.1 429 .*Retry-After: 20\r/s);
    await stage.clock.advance(20_000);
    expect(await each(stage, head(), head())).toEqual([200, 429]);
  });

  it('counts an IPv6 /64 as one client, and each IPv4 address as one', async () => {
    await using stage = await guarded({ ...rate, rateRequests: 1 }, trusted);
    const clients = [
      '2001:db8::1',
      '2001:db8::f:2',
      '2001:db8:0:1::1',
      '::ffff:10.0.0.1',
      '::ffff:10.0.0.2',
    ];
    expect(await each(stage, ...clients.map(from))).toEqual([200, 429, 200, 200, 200]);
  });

  it('forgets the clients that were not seen for long, but not an active one', () => {
    const limiter = new RateLimiter();
    const take = (key) => limiter.take(key, 1, 1000, 0);
    take('quiet');
    for (let index = 0; index < 2 * rateLimiterGeneration; index += 1)
      take(index % 1000 === 0 ? 'active' : String(index));
    for (let index = 0; index < 1000; index += 1) take(`more ${index}`);
    expect([take('quiet'), take('active')]).toEqual([0, 1000]);
  });
});

it('counts a WebSocket against the connection limit until it closes, and not against the body limit', async () => {
  await using stage = await guarded({ connections: 1, maxBodyBytes: 4 });
  stage.answer = ({ peer }) => peer.say(switched);
  const socket = await stage.send(head('GET /', ...upgrade));
  await stage.say(socket, 'a long frame');
  expect(stage.task.text).toMatch(/a long frame$/);
  expect(await each(stage, head('GET /', ...upgrade))).toEqual([429]);
  socket.stream.destroy();
  await stage.clock.advance(0);
  expect(await each(stage, head('GET /', ...upgrade))).toEqual([101]);
});

it('refuses a large body, and never completes a chunked one for the task', async () => {
  await using stage = await guarded({ maxBodyBytes: 4 });
  const post = (body) => head('POST /', `Content-Length: ${body.length}`) + body;
  expect(await each(stage, post('12345'), post('1234'))).toEqual([413, 200]);
  expect(stage.arrivals).toHaveLength(1);
  stage.answer = () => undefined;
  const client = await stage.send(`${head('POST /', 'Transfer-Encoding: chunked')}3\r\nabc\r\n`);
  await stage.say(client, `2\r\nde\r\n0\r\n\r\n${head()}`);
  expect(statuses(client)).toEqual([413]);
  expect(stage.task.text).toMatch(/abc\r\n$/);
  expect(stage.arrivals).toHaveLength(2);
});

describe('basic authentication', () => {
  it('passes only a listed user, with the body and without the password', async () => {
    await using stage = await guarded({ ...auth, connections: 1 });
    stage.proxy.setCertificates(newProxyCertificates({ userLists }));
    expect((await stage.send(head())).text).toMatch(/^HTTP\/1.1 401 .*WWW-Authenticate: Basic /s);
    const wrong = [basic('ann:wrong'), basic('bob:right'), basic('ann'), 'Authorization: Basic ?'];
    const requests = [...wrong.map((line) => head('GET /', line)), head('GET /', ...upgrade)];
    expect(await each(stage, ...requests)).toEqual([401, 401, 401, 401, 401]);
    expect(stage.arrivals).toEqual([]);
    const post = `${head('POST /', basic('ann:right'), 'Content-Length: 5')}order`;
    expect(await each(stage, post, post, requests[0])).toEqual([200, 200, 401]);
    expect(stage.task.text).toMatch(/order$/);
    expect(stage.task.text).not.toMatch(/authorization/i);
  });

  it('fails closed without the users, also for a user who has passed', async () => {
    await using stage = await guarded(auth);
    const codes: number[] = [];
    for (const lists of [[], userLists, []]) {
      stage.proxy.setCertificates(newProxyCertificates({ userLists: lists }));
      codes.push(...(await each(stage, head('GET /', basic('ann:right')))));
    }
    expect(codes).toEqual([503, 200, 503]);
  });
});

describe('the limit of a client on every route', () => {
  it.each([
    [trusted, from, 429, 'client-requests'],
    [balanced, (address) => announce(address) + head(), 0, 'client-connections'],
  ])('applies by default only near the capacity: %j', async (settings, request, refused, limit) => {
    await using stage = await Stage.start(1, {}, 2 * 700);
    await stage.route([route([1])], settings);
    stage.answer = ({ peer }) => peer.say('HTTP/1.1 200 OK\r\n\r\nendless');
    const crowd = Array.from({ length: 560 }, () => request('10.0.0.1'));
    expect(new Set(await each(stage, ...crowd))).toEqual(new Set([200]));
    expect(await each(stage, request('10.0.0.1'), request('10.0.0.2'))).toEqual([refused, 200]);
    const { refusals } = await stage.proxy.nextTraffic(false, never);
    expect(refusals).toEqual([
      { limit, serviceId: '', route: '', timeoutMs: 0, client: '10.0.0.1' },
    ]);
  });

  it('closes further connections until one has closed', async () => {
    await using stage = await guarded(undefined, { clientConnections: 1 });
    const first = await stage.send(head());
    expect(await each(stage, head())).toEqual([0]);
    first.stream.destroy();
    await stage.clock.advance(0);
    expect(await each(stage, head(), head())).toEqual([200, 0]);
  });

  it.each([
    [trusted, from, 429],
    [balanced, (address) => announce(address) + head(), 0],
  ])('applies to each user behind a load balancer: %j', async (settings, request, refused) => {
    await using stage = await guarded(undefined, { ...settings, clientConnections: 1 });
    stage.answer = ({ peer }) => peer.say('HTTP/1.1 200 OK\r\n\r\nendless');
    const requests = ['10.0.0.1', '10.0.0.2', '10.0.0.1'].map((address) => request(address));
    expect(await each(stage, ...requests)).toEqual([200, 200, refused]);
  });
});

describe('the PROXY protocol', () => {
  it('names the client for the guards and the task, and is required', async () => {
    await using stage = await guarded({ allow: ['10.1.0.1'] }, balanced);
    const client = await stage.send('PROXY TC');
    await stage.say(client, announce('10.1.0.1').slice(8) + from('10.9.9.9'));
    expect(stage.task.text).toContain('X-Forwarded-For: 10.1.0.1\r\n');
    const others = [announce('10.1.0.2'), 'PROXY UNKNOWN\r\n', announce('nobody'), ''];
    expect(await each(stage, ...others.map((text) => text + head()))).toEqual([403, 403, 0, 0]);
  });

  it.each([
    [1, '2001:db8::1'],
    [2, '192.0.2.1'],
    [2, '2001:db8:0:0:0:0:0:1'],
  ])('reads version %i for %s only when it is complete', (version, host) => {
    const end = { host, port: 1 };
    const bytes = proxyHeader(version, { client: end, server: end }) ?? new Uint8Array();
    for (const index of bytes.keys())
      expect(readProxyHeader(bytes.subarray(0, index))).toBe('incomplete');
    expect(readProxyHeader(Uint8Array.of(...bytes, 1))).toEqual({
      length: bytes.length,
      address: host,
    });
  });

  it.each([
    ['a health check', [0x20, 0, 0, 0], { length: 16, address: undefined }],
    [
      'extensions',
      [0x21, 0x11, 0, 15, 1, 2, 3, 4, ...new Uint8Array(11)],
      { length: 31, address: '1.2.3.4' },
    ],
    ['too few address bytes', [0x21, 0x21, 0, 2, 0, 0], 'invalid'],
    ['another version', [0x31, 0x11, 0, 0], 'invalid'],
    ['a huge length', [0x21, 0x11, 0xff, 0xff], 'invalid'],
  ])('reads version 2 with %s', (_, rest, result) => {
    expect(
      readProxyHeader(Uint8Array.of(...new TextEncoder().encode('\r\n\r\n\0\r\nQUIT\n'), ...rest)),
    ).toEqual(result);
  });
});

it('each route of a service has its own guards and counts', async () => {
  await using stage = await Stage.start(1);
  const guards = newRouteGuards({ rateRequests: 1, ratePeriodMs: 60_000 });
  await stage.route([
    route([1], { guards }),
    route([1], { name: 'a', pathPrefix: '/a', guards }),
    route([1], { name: 'b', pathPrefix: '/b', guards: newRouteGuards({ allow: ['10.1.0.1'] }) }),
  ]);
  const requests = ['/', '/', '/a', '/b', '/%62'].map((path) => head(`GET ${path}`));
  expect(await each(stage, ...requests)).toEqual([200, 429, 200, 403, 400]);
});
