// Malformed, ambiguous and slow clients and tasks: request smuggling, forged headers, path tricks and timeouts.
import { describe, expect, it } from 'vitest';
import { limits } from '../../../../../common/pure/limits.ts';
import {
  newProxyBackend,
  newProxyCertificates,
  newProxyChallenge,
} from '../../../../../proto/gen/node.ts';
import { head, ok, route, Stage, statuses } from './stage.ts';
import { maxHttpInterimResponses } from '../../../../../worker/proxy/http/exchange.ts';
import { httpHeadMs, httpStallMs } from '../../../../../worker/proxy/limits.ts';
import { httpSweepMs } from '../../../../../worker/proxy/http/sweeper.ts';

const chunked = 'Transfer-Encoding: chunked';
const late = 2 * httpSweepMs;

describe('a request is refused, closes its connection and reaches no task', () => {
  it.each([
    ['both lengths (N65)', head('POST /', 'Content-Length: 5', chunked), 400],
    ['two equal lengths (N65)', head('POST /', 'Content-Length: 0', 'Content-Length: 0'), 400],
    ...['+5', '-1', '0x5', '5, 5', '', '1'.repeat(16)].map(
      (length) =>
        [`the length "${length}" (N65)`, head('POST /', `Content-Length: ${length}`), 400] as const,
    ),
    ...['\vchunked', 'xchunked', 'gzip, chunked', 'identity', '"chunked"', 'chunked\xa0'].map(
      (coding) =>
        [
          `the coding "${coding}" (N65)`,
          `${head('POST /', `Transfer-Encoding: ${coding}`)}0\r\n\r\n`,
          400,
        ] as const,
    ),
    ['two codings (N65)', head('POST /', chunked, chunked), 400],
    ['a chunked body in HTTP/1.0 (N65)', `POST / HTTP/1.0\r\n${chunked}\r\n\r\n`, 400],
    ['a space before the colon (N65)', head('POST /', 'Transfer-Encoding : chunked'), 400],
    ['a folded line (N65)', head('GET /', 'A: b', ' c'), 400],
    ['a length after a bare LF (N65)', head('POST /', 'A: b\nContent-Length: 5'), 400],
    ['a coding after a bare LF (N65)', `${head('POST /', `A: b\n${chunked}`)}0\r\n\r\n`, 400],
    ['an upgrade after a bare LF', head('GET /', 'Connection: Upgrade\nUpgrade: tcp'), 400],
    ['a bare CR (N71)', head('GET /', 'A: b\rC: d'), 400],
    ['a NUL (N71)', head('GET /', 'A: b\0'), 400],
    ['no Host (N69)', 'GET / HTTP/1.1\r\n\r\n', 400],
    ['two Hosts (N69)', head('GET /', 'Host: web.test'), 400],
    ['the URL of another host (N69)', head('GET http://other.test/'), 400],
    ['the URL of another port (N69)', head('GET http://web.test:443/'), 400],
    ['an asterisk without OPTIONS', head('GET *'), 400],
    ['a URL with a user (N69)', head('GET http://web.test@other.test/'), 400],
    ...[
      'web.test:80x',
      'web.test:99999',
      '[fe80::1%eth0]',
      'wéb.test',
      '*.web.test',
      'web.test/x',
      'a b',
      'web..test',
      'a'.repeat(254),
    ].map(
      (host) =>
        [
          `the host "${host.slice(0, 20)}" (N69)`,
          `GET / HTTP/1.1\r\nHost: ${host}\r\n\r\n`,
          400,
        ] as const,
    ),
    ['a PROXY header (N76)', `PROXY TCP4 1.2.3.4 5.6.7.8 1 2\r\n${head()}`, 400],
    ['a binary PROXY header (N76)', `\r\n\r\n\0\r\nQUIT\n!${head()}`, 400],
    ['a TLS handshake', '\x16\x03\x01', 400],
    ['a method in lower case', head('head /'), 501],
    ['CONNECT', head('CONNECT web.test:22'), 501],
    ['too many bytes', head('GET /', `A: ${'b'.repeat(limits.httpHeadBytes)}`), 431],
    [
      'too many fields',
      head('GET /', ...Array.from({ length: limits.httpHeaderFields }, () => 'A: b')),
      431,
    ],
    ...[
      'f'.repeat(17),
      '-1',
      '1;a="\r\nx\r\n0\r\n',
      '1;a\nx\r\n0\r\n',
      '1;a\rb\r\nx\r\n0\r\n',
      '1 1\r\nx\r\n0\r\n',
      '1\nx\r\n0\r\n',
      '1\r\nx\n0\r\n',
      '0\r\n\n',
      '0\r\nA: b\n',
      '1\r\nxy',
      '0\r\nContent-Length: 5\r\n',
      '0\r\nX-Forwarded-For: 1.2.3.4\r\n',
      '0\r\nGET / HTTP/1.1\r\n',
    ].map(
      (body) =>
        [
          `the chunk ${JSON.stringify(body)} (N65)`,
          `${head('POST /', chunked)}${body}\r\n`,
          400,
        ] as const,
    ),
  ])('with %s', async (_, text, status) => {
    await using stage = await Stage.start(1);
    const client = await stage.send(text + head('GET /smuggled'));
    expect([statuses(client), client.hasEnded, stage.arrivals]).toEqual([[status], true, []]);
  });
});

describe('a request', () => {
  it('with mixed line endings is the last on its connection (N65)', async () => {
    await using stage = await Stage.start(1);
    const client = await stage.send(head('GET /', `A: b\n\n${head('GET /smuggled')}`));
    expect([statuses(client), client.hasEnded, stage.arrivals.length]).toEqual([[200], true, 1]);
  });

  it.each(['h2c', 'websocket, H2C', 'HTTP/2.0', 'TLS/1.2'])(
    'cannot open a tunnel for %s, even if the task agrees (N73)',
    async (protocol) => {
      await using stage = await Stage.start(1);
      stage.answer = ({ peer }) => peer.say(`HTTP/1.1 101 OK\r\nUpgrade: ${protocol}\r\n\r\n`);
      for (const asked of [protocol, 'tcp']) {
        const client = await stage.send(head('GET /', 'Connection: Upgrade', `Upgrade: ${asked}`));
        expect([statuses(client), stage.task.text.includes(protocol)]).toEqual([[502], false]);
      }
    },
  );

  it('that turns malformed within its body resets the connection to the task (N65)', async () => {
    await using stage = await Stage.start(1);
    stage.answer = () => undefined;
    const client = await stage.send(`${head('POST /', chunked)}1\r\na\r\n`);
    await stage.say(client, `zz\r\n${head('GET /smuggled')}`);
    expect([statuses(client), stage.task.isClosed]).toEqual([[400], true]);
    expect(stage.task.text).toMatch(/\r\n1\r\na\r\n$/);
  });

  it.each(['DELETE', 'OPTIONS', 'GET'])(
    'with %s keeps the framing of its chunked body (N66)',
    async (method) => {
      await using stage = await Stage.start(1);
      await stage.send(`${head(`${method} /`, chunked)}03\r\nabc\r\n0\r\n\r\n`);
      expect(stage.task.text).toMatch(/Transfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n0\r\n\r\n$/);
      expect(stage.task.hasEnded).toBe(method !== 'DELETE');
    },
  );

  it("cannot remove the proxy's headers or its own framing through Connection (N67)", async () => {
    await using stage = await Stage.start(1);
    const connection = 'Connection: X-Forwarded-For, Authorization, Content-Length, Host';
    await stage.send(
      `${head('POST /', connection, 'Authorization: x', 'Keep-Alive: 5', 'Content-Length: 1')}a`,
    );
    expect(stage.task.text).toMatch(
      /Host: web.test\r\nX-Forwarded-For: 192.168.0.9\r\n.*Content-Length: 1\r\n/s,
    );
    expect(stage.task.text).not.toMatch(/authorization|connection|keep-alive/i);
  });

  it('has its forwarding headers replaced (N68)', async () => {
    await using stage = await Stage.start(1);
    await stage.route([route([1])], { trustedProxies: ['192.168.1.0/24', '::/0', 'junk'] });
    const names = [
      'X-Forwarded-For',
      'x-forwarded-ssl',
      'X_Forwarded_For',
      'Forwarded',
      'X-Real-IP',
      'Content_Length',
      'X.Forwarded.For',
      'X-Real~IP',
    ];
    await stage.send(head('GET /', ...names.map((name) => `${name}: forged`)));
    expect(stage.task.text).toBe(
      head(
        'GET /',
        'X-Forwarded-For: 192.168.0.9',
        'X-Forwarded-Host: web.test',
        'X-Forwarded-Port: 80',
        'X-Forwarded-Proto: http',
        'X-Real-IP: 192.168.0.9',
        'Forwarded: for=192.168.0.9;host="web.test";proto=http',
      ),
    );
  });

  it.each([
    '/x/../admin',
    '/x/%2e%2E/admin',
    '/x/..%2fadmin',
    '/x/..;/admin',
    '/x\\..\\admin',
    '/./admin',
    '/x/..',
    '//admin',
    '/%61dmin',
    '/admin;x',
    '/;x%2fy/admin',
    '/admin%2fx',
    '/%c0%ae%c0%ae/',
    '/%00',
    '/%zz',
  ])('for the path %s gets 400 (N70)', async (path) => {
    await using stage = await Stage.start(2);
    await stage.route([route([1]), route([2], { serviceId: 'admin', pathPrefix: '/admin' })]);
    expect([statuses(await stage.send(head(`GET ${path}`))), stage.arrivals]).toEqual([[400], []]);
  });

  it.each(['/a%2Fb', '/a//b;c', '/.well-known/..x', '/caf%C3%A9?../%'])(
    'for the path %s is passed on unchanged (N70)',
    async (path) => {
      await using stage = await Stage.start(1);
      await stage.send(head(`GET ${path}`));
      expect(stage.task.text.split(' ')[1]).toBe(path);
    },
  );

  it('cannot inject a header or another host into a redirect (N71)', async () => {
    await using stage = await Stage.start(1, { tls: true });
    const client = await stage.send(head('GET //other.test/%0d%0aSet-Cookie:a'));
    expect(client.text).toContain(
      '\r\nLocation: https://web.test//other.test/%0d%0aSet-Cookie:a\r\n',
    );
  });

  it('is never sent to a backend that is a name (N72)', async () => {
    await using stage = await Stage.start(0, {
      backends: [newProxyBackend({ address: 'localhost', port: 80 })],
    });
    expect(statuses(await stage.send(head()))).toEqual([503]);
  });

  it('cannot open a tunnel with h2c or with a refused WebSocket upgrade (N73)', async () => {
    await using stage = await Stage.start(1);
    const elsewhere = 'GET / HTTP/1.1\r\nHost: other.test\r\n\r\n';
    const h2c = await stage.send(
      head('GET /', 'Connection: Upgrade, HTTP2-Settings', 'Upgrade: h2c', 'HTTP2-Settings: AA') +
        elsewhere,
    );
    expect(stage.task.text).not.toMatch(/upgrade|http2/i);
    const refused = await stage.send(
      head('GET /', 'Connection: Upgrade', 'Upgrade: websocket') + elsewhere,
    );
    expect([statuses(h2c), statuses(refused)]).toEqual([
      [200, 404],
      [200, 404],
    ]);
    expect(stage.task.text).not.toContain('other.test');
  });

  it.each([
    ['a GET', head('GET /', 'Content-Length: 2')],
    [
      'a declined upgrade',
      head('POST /', 'Content-Length: 2', 'Connection: Upgrade', 'Upgrade: a'),
    ],
  ])('never follows the body of %s, which a task may read as a request', async (_, first) => {
    await using stage = await Stage.start(1);
    const client = await stage.send(`${first}ok${head()}`);
    const connections = new Set(stage.arrivals.map(({ peer }) => peer));
    expect([statuses(client), connections.size]).toEqual([[200, 200], 2]);
  });

  it('gets a challenge response only for the exact host and token (N77)', async () => {
    await using stage = await Stage.start(0);
    const challenges = [
      newProxyChallenge({ host: 'web.test', token: 'tok', keyAuthorization: 'tok.key' }),
    ];
    stage.proxy.setCertificates(newProxyCertificates({ challenges }));
    const folder = 'GET /.well-known/acme-challenge';
    const paths = ['/tok', '/tok/', '/', '/x/../tok', '/..%2f..%2fetc'];
    const client = await stage.send(
      `${paths.map((path) => head(folder + path)).join('')}${folder}/tok HTTP/1.1\r\nHost: other.test\r\n\r\n`,
    );
    expect(statuses(client)).toEqual([200, 503, 503, 503, 503, 404]);
  });
});

describe('a task (N75)', () => {
  it.each([
    ['endless headers', `HTTP/1.1 200 OK\r\nA: ${'b'.repeat(limits.httpHeadBytes)}`],
    ['both lengths', `HTTP/1.1 200 OK\r\nContent-Length: 2\r\n${chunked}\r\n\r\nok`],
    ['two lengths', 'HTTP/1.1 200 OK\r\nContent-Length: 2\r\nContent-Length: 1\r\n\r\nok'],
    ['a list of two lengths', 'HTTP/1.1 200 OK\r\nContent-Length: 2, 1\r\n\r\nok'],
    ['a bare CR', 'HTTP/1.1 200 OK\r\nA: b\rSet-Cookie: c\r\n\r\n'],
    ['an upgrade that nobody asked for', 'HTTP/1.1 101 OK\r\nUpgrade: websocket\r\n\r\n'],
    ['a flood of early hints', 'HTTP/1.1 103 Hints\r\n\r\n'.repeat(1_000) + ok],
  ])('that sends %s causes a 502', async (_, response) => {
    await using stage = await Stage.start(2);
    stage.answer = ({ peer }) => peer.say(response);
    const seen = statuses(await stage.send(head()));
    expect([seen.at(-1), stage.task.isClosed, stage.arrivals.length]).toEqual([502, true, 1]);
    expect(seen.length).toBeLessThanOrEqual(maxHttpInterimResponses + 1);
  });

  it.each(['with the response', 'later'])(
    'cannot leave a response for the next client by sending it %s',
    async (when) => {
      await using stage = await Stage.start(1);
      const poison = 'HTTP/1.1 418 Poison\r\nContent-Length: 0\r\n\r\n';
      stage.answer = ({ peer }) => peer.say(when === 'later' ? ok : ok + poison);
      await stage.send(head());
      const first = stage.task;
      if (when === 'later') await stage.say(first, poison);
      expect([statuses(await stage.send(head())), first.isClosed]).toEqual([[200], true]);
    },
  );

  it('that mixes line endings gets no further request on that connection', async () => {
    await using stage = await Stage.start(1);
    stage.answer = ({ peer }) => peer.say(ok.replace('\r\n', '\n'));
    expect([statuses(await stage.send(head())), stage.task.hasEnded]).toEqual([[200], true]);
  });

  it('that does not answer causes a 504', async () => {
    await using stage = await Stage.start(1);
    stage.answer = () => undefined;
    const client = await stage.send(head());
    await stage.clock.advance(limits.httpResponseMs - 1);
    expect(statuses(client)).toEqual([]);
    await stage.clock.advance(late);
    expect([statuses(client), stage.task.isClosed]).toEqual([[504], true]);
  });

  it.each([2000, 300_000])(
    "gets the route's %i ms, whose label the log names",
    async (timeoutMs) => {
      await using stage = await Stage.start(1);
      await stage.route([route([1], { name: 'ui', timeoutMs })], { accessLog: true });
      stage.answer = () => undefined;
      const client = await stage.send(head());
      await stage.clock.advance(timeoutMs - 1);
      expect(statuses(client)).toEqual([]);
      await stage.clock.advance(late);
      expect(JSON.parse(stage.accessLog[0])).toMatchObject({
        status: 504,
        limit: 'shoal.http.ui.timeout',
      });
    },
  );

  it('that breaks off its response has the client reset', async () => {
    await using stage = await Stage.start(2);
    stage.answer = ({ peer }) => peer.say(`HTTP/1.1 200 OK\r\n${chunked}\r\n\r\n1\r\na\r\n`);
    const client = await stage.send(head());
    stage.task.stream.end();
    await stage.clock.advance(0);
    expect([client.text.endsWith('1\r\na\r\n'), client.hasEnded, client.isClosed]).toEqual([
      true,
      false,
      true,
    ]);
  });
});

describe('a slow client', () => {
  it('that sends nothing is closed', async () => {
    await using stage = await Stage.start(1);
    const client = await stage.send('');
    await stage.clock.advance(httpHeadMs + late);
    expect(client.isClosed).toBe(true);
  });

  it('that trickles its headers gets 408, and is reset if it stays', async () => {
    await using stage = await Stage.start(1);
    const client = await stage.send('GET / HTTP/1.1\r\nA: ');
    for (let ms = 0; ms < httpHeadMs + late; ms += 500) {
      client.say('b');
      await stage.clock.advance(500);
    }
    expect([statuses(client), client.hasEnded]).toEqual([[408], true]);
    await stage.clock.advance(httpStallMs + late);
    expect(stage.network.openStreams).toBe(0);
  });

  it('that stalls in its body gets 408, even if it claims to be gRPC', async () => {
    await using stage = await Stage.start(1);
    stage.answer = () => undefined;
    const client = await stage.send(
      `${head('POST /', 'Content-Length: 9', 'Content-Type: application/grpc')}half`,
    );
    await stage.clock.advance(httpStallMs + late);
    expect([statuses(client), stage.task.isClosed]).toEqual([[408], true]);
  });

  it('that does not read is reset', async () => {
    await using stage = await Stage.start(1);
    stage.answer = () => undefined;
    const client = await stage.send(head());
    client.stream.pause();
    await stage.say(stage.task, `HTTP/1.1 200 OK\r\n\r\n${'x'.repeat(100_000)}`);
    await stage.clock.advance(httpStallMs + late);
    expect([client.isClosed, stage.task.isClosed]).toEqual([true, true]);
  });

  it('that pipelines without reading stops being served until it reads', async () => {
    await using stage = await Stage.start(0);
    await stage.route([route([])], { accessLog: true });
    const client = await stage.send('');
    client.stream.pause();
    await stage.say(client, head().repeat(10_000));
    expect(stage.accessLog.length).toBeLessThan(1_000);
    client.stream.resume();
    await stage.clock.advance(0);
    expect(statuses(client)).toHaveLength(10_000);
  });
});
