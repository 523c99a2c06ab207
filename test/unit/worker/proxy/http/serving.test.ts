// HTTP/1.1 through the proxy on a virtual network: routing, streaming, balancing, retries, draining and statistics.
import { describe, expect, it } from 'vitest';
import { limits } from '../../../../../common/pure/limits.ts';
import { httpLatencyBoundsMs } from '../../../../../worker/dataplane/http/latency-bounds.ts';
import type { StreamPeer } from '../../../../lib/peers/stream-peer.ts';
import { head, never, ok, route, Stage, statuses } from './stage.ts';
import { proxyDialMs } from '../../../../../worker/proxy/dial-deadlines.ts';
import { maxHttpRetryBodyBytes } from '../../../../../worker/proxy/http/request-body.ts';
import {
  httpHalfClosedMs,
  httpStreamIdleMs,
  maxHttpResends,
} from '../../../../../worker/proxy/http/exchange.ts';
import {
  httpEjectFailures,
  httpEjectFirstMs,
} from '../../../../../worker/dataplane/http/backend.ts';
import { httpPoolIdleMs } from '../../../../../worker/proxy/http/http1-backend-connection.ts';
import { httpPoolFreshMs } from '../../../../../worker/proxy/http/http1-pool.ts';
import { httpKeepAliveMs } from '../../../../../worker/proxy/limits.ts';
import { httpSweepMs } from '../../../../../worker/proxy/http/sweeper.ts';

const late = 2 * httpSweepMs;
const post = `${head('POST /', 'Content-Length: 5')}order`;
const upgrade = 'Connection: Upgrade\r\nUpgrade: websocket';

describe('routing', () => {
  it.each([
    ['WEB.test.:80', '/', 1, '/'],
    ['web.test', '/apix', 1, '/apix'],
    ['web.test', '/api', 2, '/'],
    ['web.test', '/api?q', 2, '/?q'],
    ['web.test', '/api/users/', 2, '/users/'],
    ['web.test', '/api/v2/users', 3, '/api/v2/users'],
    ['a.web.test', '/', 4, '/'],
    ['b.web.test', '/only', 1, '/only'],
    ['b.web.test', '/other', 4, '/other'],
  ])('sends %s %s to task %i as %s', async (host, path, task, received) => {
    await using stage = await Stage.start(4);
    await stage.route([
      route([4], { serviceId: 'loses-the-tie' }),
      route([1]),
      route([2], { serviceId: 'api', pathPrefix: '/api/', stripPath: true }),
      route([3], { serviceId: 'v2', pathPrefix: '/api/v2' }),
      route([4], {}, '*.web.test'),
      route([1], { pathPrefix: '/only' }, 'b.web.test'),
    ]);
    await stage.send(`GET ${path} HTTP/1.1\r\nHost: ${host}\r\n\r\n`);
    expect([stage.arrivals[0]?.task, stage.task.text.split(' ')[1]]).toEqual([task, received]);
    expect(stage.task.text.includes('X-Forwarded-Prefix: /api\r\n')).toBe(task === 2);
  });

  it('gives each request of a connection its own forwarding headers', async () => {
    await using stage = await Stage.start(1);
    const api = route([1], { serviceId: 'api', pathPrefix: '/api', stripPath: true });
    await stage.route([route([1]), api], { trustedProxies: ['192.168.0.0/24'] });
    const relayed = head('GET /', 'X-Forwarded-For: 192.0.2.1');
    await stage.send(
      `${head('GET /api')}${head()}${relayed}${head()}GET / HTTP/1.1\r\nHost: web.test:80\r\n\r\n`,
    );
    const values = /(?<=x-(?:forwarded-host|real-ip|forwarded-prefix): ).*/gi;
    expect(stage.arrivals.map(({ text }) => text.match(values)?.join(' '))).toEqual([
      'web.test 192.168.0.9 /api',
      'web.test 192.168.0.9',
      'web.test 192.0.2.1',
      'web.test 192.168.0.9',
      'web.test:80 192.168.0.9',
    ]);
  });

  it('answers 404 for an unknown host and 503 for a service without tasks, with no body for HEAD', async () => {
    await using stage = await Stage.start(0);
    const client = await stage.send(`GET / HTTP/1.1\r\nHost: other.test\r\n\r\n${head('HEAD /')}`);
    expect(statuses(client)).toEqual([404, 503]);
    expect(client.text).toMatch(/no route for this host and path\nHTTP.*\r\n\r\n$/s);
  });

  it('believes a trusted proxy about the client and the scheme', async () => {
    await using stage = await Stage.start(1);
    await stage.route([route([1], { tls: true })], {
      trustedProxies: ['192.168.0.8/30', 'fd00::/8'],
    });
    const lines = [
      'X-Forwarded-For: 6.6.6.6, 1.2.3.4',
      'X-Forwarded-For: fd00::1',
      'X-Forwarded-Proto: https',
      'X-Real-IP: 6.6.6.6',
    ];
    expect(statuses(await stage.send(head('GET /', ...lines) + head()))).toEqual([200, 308]);
    expect(stage.task.text).toContain(
      'x-forwarded-for: 6.6.6.6, 1.2.3.4, fd00::1, 192.168.0.9\r\nx-forwarded-proto: https\r\nx-real-ip: 1.2.3.4\r\n',
    );
  });
});

describe('a response', () => {
  it.each([
    ['HEAD', '1.1', '200 OK\r\nContent-Length: 9\r\n\r\n', '200 OK\r\nContent-Length: 9\r\n\r\n'],
    ['GET', '1.1', '304 Same\r\nETag: x\r\n\r\n', '304 Same\r\nETag: x\r\n\r\n'],
    ['GET', '1.1', '100 Go\r\n\r\nHTTP/1.1 204\r\n\r\n', '100 Go\r\n\r\nHTTP/1.1 204 \r\n\r\n'],
    [
      'GET',
      '1.1',
      '200 OK\r\nConnection: close\r\n\r\nab',
      '200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nab\r\n0\r\n\r\n',
    ],
    [
      'GET',
      '1.1',
      '200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2;x=y\r\nab\r\n0\r\nSum: 1\r\n\r\n',
      '200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nab\r\n0\r\nSum: 1\r\n\r\n',
    ],
    [
      'GET',
      '1.0',
      '200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nab\r\n0\r\n\r\n',
      '200 OK\r\nConnection: close\r\n\r\nab',
    ],
  ])('to %s in HTTP/%s is framed for the client: %j', async (method, version, sent, received) => {
    await using stage = await Stage.start(1);
    stage.answer = ({ peer }) => [peer.say(`HTTP/1.1 ${sent}`), peer.stream.end()];
    const client = await stage.send(`${method} / HTTP/${version}\r\nHost: web.test\r\n\r\n`);
    expect([client.text, client.hasEnded]).toEqual([`HTTP/1.1 ${received}`, version === '1.0']);
  });

  it('of server-sent events arrives event by event, and ends soon after its client has left', async () => {
    await using stage = await Stage.start(1);
    stage.answer = ({ peer }) =>
      peer.say('HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\n\r\n');
    const client = await stage.send(head());
    expect(statuses(client)).toEqual([200]);
    await stage.clock.advance(limits.httpResponseMs * 2);
    await stage.say(stage.task, 'data: 1\n\n');
    expect(client.text).toContain('data: 1\n\n');
    client.stream.end();
    await stage.clock.advance(httpHalfClosedMs + late);
    expect(stage.network.openStreams).toBe(0);
  });

  it('before the end of the request closes both connections', async () => {
    await using stage = await Stage.start(1);
    const client = await stage.send(`${head('POST /', 'Content-Length: 99')}half`);
    expect([statuses(client), client.hasEnded, stage.task.isClosed]).toEqual([[200], true, true]);
  });

  it('and a request each stop when their receiver does not read', async () => {
    await using stage = await Stage.start(1);
    stage.answer = ({ peer }) => peer.say('HTTP/1.1 200 OK\r\n\r\n');
    const client = await stage.send(head('POST /', 'Content-Length: 99000000'));
    for (const [from, to] of [
      [client, stage.task],
      [stage.task, client],
    ] as const) {
      const before = to.receivedBytes;
      to.stream.pause();
      let sent = 10_000;
      for (; from.say('x'.repeat(10_000)) && sent < 1_000_000; sent += 10_000)
        await stage.clock.advance(0);
      expect(sent).toBeLessThan(200_000);
      to.stream.resume();
      await stage.clock.advance(0);
      expect(to.receivedBytes - before).toBeGreaterThanOrEqual(sent);
    }
  });

  it('of 101 opens a tunnel, which carries early bytes and closes when idle', async () => {
    await using stage = await Stage.start(1);
    stage.answer = ({ peer }) => peer.say(`HTTP/1.1 101 OK\r\n${upgrade}\r\n\r\nwelcome`);
    const client = await stage.send(`${head('GET /', upgrade)}early`);
    expect(client.text).toBe(`HTTP/1.1 101 OK\r\n${upgrade}\r\n\r\nwelcome`);
    expect(stage.task.text.endsWith(`${upgrade}\r\n\r\nearly`)).toBe(true);
    await stage.clock.advance(httpStreamIdleMs - 1);
    expect(client.isClosed).toBe(false);
    await stage.clock.advance(late);
    expect(stage.network.openStreams).toBe(0);
  });
});

describe('balancing', () => {
  const tasksOf = (stage: Stage) => stage.arrivals.splice(0).map(({ task }) => task);

  it('spreads the requests of one connection, on one pooled connection for each task', async () => {
    await using stage = await Stage.start(3);
    const client = await stage.send(head().repeat(60));
    expect(statuses(client)).toHaveLength(60);
    const connections = [...new Set(stage.arrivals.map(({ peer }) => peer))];
    expect(connections).toHaveLength(3);
    await stage.clock.advance(httpPoolIdleMs + late);
    expect([connections.every((peer) => peer.hasEnded), client.hasEnded]).toEqual([true, false]);
    await stage.clock.advance(httpKeepAliveMs);
    expect(client.hasEnded).toBe(true);
  });

  it('gives a task that hangs no second request while the others are free', async () => {
    await using stage = await Stage.start(3);
    stage.answer = ({ task, peer }) => task === 1 || peer.say(ok);
    for (let count = 0; count < 30; count += 1) await stage.send(head());
    expect(tasksOf(stage).filter((task) => task === 1)).toHaveLength(1);
  });

  it.each(['killProcesses', 'stopHost'] as const)(
    'sends even a POST to another task after %s',
    async (failure) => {
      await using stage = await Stage.start(3);
      stage.network[failure]('task1');
      stage.network[failure]('task2');
      const client = await stage.send(post.repeat(10));
      await stage.clock.advance(10 * proxyDialMs);
      expect(statuses(client)).toEqual(Array.from({ length: 10 }, () => 200));
      stage.network.killProcesses('task3');
      await stage.clock.advance(0);
      await stage.say(client, head());
      await stage.clock.advance(4 * proxyDialMs);
      expect(statuses(client).at(-1)).toBe(502);
    },
  );

  it.each([
    ['GET', 0, 200, 2],
    ['PUT', 1_000, 200, 2],
    ['PUT', maxHttpRetryBodyBytes + 1, 502, 1],
    ['POST', 0, 502, 1],
  ])(
    'ends a %s of %i bytes whose task dies with %i after %i attempts',
    async (method, size, status, attempts) => {
      await using stage = await Stage.start(2);
      stage.answer = ({ peer }) =>
        stage.arrivals.length === 1 ? peer.stream.destroy() : peer.say(ok);
      const client = await stage.send(
        head(`${method} /`, `Content-Length: ${size}`) + 'x'.repeat(size),
      );
      expect(new Set(stage.arrivals.map(({ text }) => text)).size).toBe(1);
      expect([statuses(client), new Set(tasksOf(stage)).size]).toEqual([[status], attempts]);
    },
  );

  it('lets a request that kills its tasks reach only a few', async () => {
    await using stage = await Stage.start(6);
    stage.answer = ({ peer }) => peer.stream.destroy();
    expect(statuses(await stage.send(head()))).toEqual([502]);
    expect(stage.arrivals).toHaveLength(1 + maxHttpResends);
  });

  it('repeats a request on the only task when a pooled connection has just expired', async () => {
    await using stage = await Stage.start(1);
    stage.answer = ({ peer }) => (stage.arrivals.length === 2 ? peer.stream.end() : peer.say(ok));
    expect(statuses(await stage.send(head().repeat(2)))).toEqual([200, 200]);
  });

  it.each([
    ['a POST', post],
    ['a large PUT', head('PUT /', 'Content-Length: 99000') + 'x'.repeat(99_000)],
    ['a chunked PUT', `${head('PUT /', 'Transfer-Encoding: chunked')}0\r\n\r\n`],
  ])('sends %s on no connection that the task may be closing', async (_, request) => {
    await using stage = await Stage.start(1);
    const client = await stage.send(head());
    const pooled = stage.task;
    await stage.clock.advance(httpPoolFreshMs);
    await stage.say(client, post);
    expect(stage.task).toBe(pooled);
    await stage.clock.advance(httpPoolFreshMs + 1);
    await stage.say(client, request);
    expect([statuses(client), stage.task === pooled, pooled.hasEnded]).toEqual([
      [200, 200, 200],
      false,
      true,
    ]);
  });

  it('never repeats a POST whose pooled connection closes', async () => {
    await using stage = await Stage.start(2);
    await stage.send(head().repeat(20));
    stage.arrivals.length = 0;
    stage.answer = ({ peer }) => peer.stream.end();
    expect([statuses(await stage.send(post)), stage.arrivals.length]).toEqual([[502], 1]);
  });

  it('ejects a task that keeps failing, for longer each time, but never the last one', async () => {
    await using stage = await Stage.start(2);
    stage.answer = ({ task, peer }) => peer.say(task === 1 ? ok.replace('200', '503') : ok);
    const failures = async () =>
      statuses(await stage.send(head().repeat(50))).filter((status) => status === 503).length;
    expect(await failures()).toBe(httpEjectFailures);
    await stage.clock.advance(httpEjectFirstMs);
    expect(await failures()).toBe(1);
    await stage.clock.advance(httpEjectFirstMs);
    expect(await failures()).toBe(0);
    await stage.route([route([1])]);
    stage.answer = ({ peer }) => peer.say(ok);
    expect(statuses(await stage.send(head()))).toEqual([200]);
  });

  it('keeps a client with the cookie on its task, on any node, until the task is gone', async () => {
    const cookieOf = (client: StreamPeer) =>
      /Set-Cookie: ([^;]+); Path=\/; HttpOnly/.exec(client.text)?.[1];
    await using first = await Stage.start(3, { sticky: true });
    const cookie = cookieOf(await first.send(head()));
    const [task] = tasksOf(first);
    await using stage = await Stage.start(3, { sticky: true });
    const request = head('GET /', `Cookie: a=b; ${cookie}`);
    expect(cookieOf(await stage.send(request.repeat(20)))).toBeUndefined();
    expect(new Set(tasksOf(stage))).toEqual(new Set([task]));
    await stage.route([
      route(
        [1, 2, 3].filter((other) => other !== task),
        { sticky: true },
      ),
    ]);
    expect(cookieOf(await stage.send(request))).toSatisfy(
      (next) => next !== undefined && next !== cookie,
    );
  });
});

describe('a change of the routes', () => {
  it('sends nothing more to a removed task, and reports it drained after its last response (N72)', async () => {
    await using stage = await Stage.start(2);
    await stage.route([route([1])]);
    stage.answer = ({ task, peer }) => task === 1 || peer.say(ok);
    const client = await stage.send(head().repeat(5));
    const old = stage.task;
    await stage.route([route([2])]);
    let isDrained = false;
    void stage.proxy.drained('task1', never).then(() => (isDrained = true));
    await stage.say(old, ok.slice(0, -1));
    expect(isDrained).toBe(false);
    await stage.say(old, 'k');
    expect([isDrained, old.hasEnded, statuses(client).length]).toEqual([true, true, 5]);
    expect(stage.arrivals.map(({ task }) => task)).toEqual([1, 2, 2, 2, 2]);
  });

  it('is followed by the retry of a request that began before it (N72)', async () => {
    await using stage = await Stage.start(3);
    await stage.route([route([1, 2])]);
    stage.answer = ({ task, peer }) => task === 3 && peer.say(ok);
    const client = await stage.send(head());
    await stage.route([route([3])]);
    stage.task.stream.destroy();
    await stage.clock.advance(0);
    expect([statuses(client), stage.arrivals.length]).toEqual([[200], 2]);
  });

  it("keeps another route's connections", async () => {
    await using stage = await Stage.start(2);
    await stage.route([route([1])]);
    const client = await stage.send(head());
    const pooled = stage.task;
    await stage.route([route([2], { tls: true }, 'new.test'), route([1])]);
    await stage.say(client, head());
    expect([statuses(client), stage.task === pooled]).toEqual([[200, 200], true]);
  });

  it.each(['no route is left', 'the proxy stops'])(
    'closes idle connections and finishes requests when %s',
    async (when) => {
      await using stage = await Stage.start(1);
      const idle = await stage.send(head());
      stage.answer = () => undefined;
      const busy = await stage.send(head());
      for (const client of [idle, busy]) client.onEnd = () => client.stream.end();
      const done = when === 'the proxy stops' ? stage.proxy.stop(60_000, never) : stage.route([]);
      await stage.clock.advance(0);
      expect([idle.isClosed, busy.hasEnded]).toEqual([true, false]);
      await stage.say(stage.task, ok);
      await done;
      expect([busy.text.endsWith('Connection: close\r\n\r\nok'), busy.isClosed]).toEqual([
        true,
        true,
      ]);
    },
  );
});

it('counts and logs each request once', async () => {
  await using stage = await Stage.start(1);
  await stage.route([route([1])], { accessLog: true });
  stage.answer = () => undefined;
  const client = await stage.send(head('GET /a"b?token=1'));
  await stage.clock.advance(30);
  await stage.say(stage.task, ok);
  await stage.say(client, head());
  client.stream.destroy();
  await stage.send('junk\r\n\r\n');
  await stage.route([route([1])]);

  const [web, unrouted] = (await stage.proxy.stats(never)).http;
  expect(web).toMatchObject({
    serviceName: 'web.test',
    successful: 1,
    clientErrors: 1,
    latencySumMs: 30,
  });
  expect(web?.latencyBuckets[httpLatencyBoundsMs.indexOf(50)]?.count).toBe(1);
  expect(unrouted).toMatchObject({ serviceId: '', clientErrors: 1 });
  expect(stage.accessLog.map((line) => JSON.parse(line))).toMatchObject([
    {
      client: '192.168.0.9',
      method: 'GET',
      host: 'web.test',
      path: '/a"b',
      protocol: 'HTTP/1.1',
      status: 200,
      bytes: 2,
      durationMs: 30,
      service: 'web.test',
      task: 'task1',
    },
    { status: 499 },
    { status: 400 },
  ]);
});
