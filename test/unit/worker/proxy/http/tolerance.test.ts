// Unusual messages that RFC 9112 allows, or that nginx and HAProxy both pass. The other side gets each in its plain form.
import { describe, expect, it } from 'vitest';
import { httpSweepMs } from '../../../../../worker/proxy/http/sweeper.ts';
import { httpHeadMs } from '../../../../../worker/proxy/limits.ts';
import { head, ok, route, Stage, statuses } from './stage.ts';

const chunked = 'Transfer-Encoding: chunked';
const chunks = '2\r\nok\r\n0\r\n\r\n';
const post = `${head('POST /', 'Content-Length: 2')}ok`;
const sizeLines = [
  '2;a',
  '2;a=b;c=!#',
  '2 ; a = "b \\"c"',
  '2;',
  '2 ',
  '2\t',
  '0000000000000002',
  `2;a=${'b'.repeat(400)}`,
];
const withoutForwarding = (text: string) =>
  text.replaceAll(/^(?:X-Forwarded-\w+|X-Real-IP|Forwarded): .*\r\n/gm, '');

describe('a request', () => {
  it.each([
    [head('GET http://web.test'), head()],
    [head('GET http://web.test?a'), head('GET /?a')],
    [head('GET http://web.test:80/a'), head('GET /a')],
    [head('GET http://web.test:/a'), head('GET /a')],
    [head('GET https://WEB.test:443/a'), head('GET /a')],
    [
      'GET http://web.test/ HTTP/1.1\r\nHost: web.test:80\r\n\r\n',
      head().replace('test', 'test:80'),
    ],
    ['GET http://web.test/ HTTP/1.0\r\n\r\n', head()],
    [head().replace('test', 'test:'), head().replace('test', 'test:')],
    [head('OPTIONS *'), head('OPTIONS *')],
    [head('GET  / '), head()],
    [head().replace('1.1', '1.2'), head()],
    [`\r\n\n\r\n${head()}`, head()],
    [post.replaceAll('\r', ''), post],
    [head('GET /', 'A: b\nC: d'), head('GET /', 'A: b', 'C: d')],
    [head('GET /', 'Cookie: a=\x01\x7f'), head('GET /', 'Cookie: a=\x01\x7f')],
    [`${head('POST /', `Content-Length: ${'0'.repeat(20)}2\t`)}ok`, post],
    [head('POST /', `${chunked} \t`) + chunks, head('POST /', chunked) + chunks],
    ...sizeLines.map((line) => [
      head('POST /', chunked) + chunks.replace('2', line),
      head('POST /', chunked) + chunks,
    ]),
    ...['BAN', 'VERSION-CONTROL', 'RPC_IN_DATA', 'PRIVATE'].map((method) => [
      head(`${method} /`),
      head(`${method} /`, 'Content-Length: 0'),
    ]),
    ...['/a/../b', '/a/./b', '/a%2f..%2fb', '/%c0%af'].map((path) => [
      head(`GET ${path}`),
      head(`GET ${path}`),
    ]),
  ])('passes as %j', async (sent, received) => {
    await using stage = await Stage.start(1);
    const client = await stage.send(sent);
    expect([statuses(client), withoutForwarding(stage.task.text)]).toEqual([[200], received]);
  });

  it('with a dot segment is refused when a wildcard has a path prefix, and with a bad escape always', async () => {
    await using stage = await Stage.start(1);
    expect(statuses(await stage.send(head('GET /%00') + head('GET /%zz')))).toEqual([400, 400]);
    await stage.route([route([1]), route([1], { pathPrefix: '/admin' }, '*.test')]);
    expect(statuses(await stage.send(head('GET /a/../admin')))).toEqual([400]);
  });

  it('with a word after the option close is the last of its connection', async () => {
    await using stage = await Stage.start(1);
    const client = await stage.send(head('GET /', 'Connection: close keep-alive') + head());
    expect([statuses(client), withoutForwarding(stage.task.text)]).toEqual([[200], head()]);
  });

  it('that ends with a spare CRLF does not begin another that times out', async () => {
    await using stage = await Stage.start(1);
    const client = await stage.send(`${post}\r\n`);
    await stage.clock.advance(httpHeadMs + 2 * httpSweepMs);
    await stage.say(client, post);
    expect(statuses(client)).toEqual([200, 200]);
  });

  it('can switch to another protocol than WebSocket, even in the middle of its body', async () => {
    await using stage = await Stage.start(1);
    const upgrade = 'Connection: Upgrade\r\nUpgrade: SPDY/3.1';
    const asked = head('POST /', 'Content-Length: 4', upgrade);
    const agreed = `HTTP/1.1 101 OK\r\n${upgrade}\r\n\r\n`;
    stage.answer = ({ peer }) => peer.say(agreed);
    const client = await stage.send(`${asked}bo`);
    await stage.say(client, 'dy and more');
    await stage.say(stage.task, 'back');
    expect([client.text, withoutForwarding(stage.task.text)]).toEqual([
      `${agreed}back`,
      `${asked}body and more`,
    ]);
  });
});

describe('a response', () => {
  const withLines = (lines: string) => ok.replace('\r\n', `\r\n${lines}\r\n`);
  const inChunks = `HTTP/1.1 200 OK\r\n${chunked}\r\n\r\n`;
  const demand = (protocols: string) =>
    `HTTP/1.1 426 No\r\nContent-Length: 0\r\nUpgrade: ${protocols}\r\nConnection: Upgrade\r\n\r\n`;

  it.each([
    [ok.replaceAll('\r', ''), ok],
    ['HTTP/1.0 200 OK\r\nA: b\n\nok', `HTTP/1.1 200 OK\r\nA: b\r\n${chunked}\r\n\r\n${chunks}`],
    [`\r\n${ok}`, ok],
    ...['1.1  200  OK', '1.1 200\tOK', '1.2 200 OK', '2.0 200 OK'].map((start) => [
      ok.replace('1.1 200 OK', start),
      ok,
    ]),
    [withLines('Content-Length: 2\t'), ok],
    [ok.replace(': 2', ': 2, 2'), ok],
    [withLines('Connection: Upgrade\r\nUpgrade: h2,h2c'), ok],
    [inChunks.replace('chunked', 'chunked ') + chunks, inChunks + chunks],
    ...sizeLines.map((line) => [inChunks + chunks.replace('2', line), inChunks + chunks]),
    ...[
      ok.replace('200', '999'),
      withLines('A: \x1b[0m'),
      withLines('Host: a\r\nHost: b\r\nX-Forwarded-For: c\r\nX-Real-IP: d'),
      demand('websocket'),
      demand('TLS/1.2, HTTP/1.1'),
    ].map((same) => [same, same]),
  ])('passes as %j', async (sent, received) => {
    await using stage = await Stage.start(1);
    stage.answer = ({ peer }) => [peer.say(sent), peer.stream.end()];
    expect((await stage.send(head())).text).toBe(received);
  });
});
