import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { createInterface } from 'node:readline';
import { getCACertificates, setDefaultCACertificates, TLSSocket } from 'node:tls';
import { Worker } from 'node:worker_threads';
import { expect, onTestFinished, test } from 'vitest';

import { sendMail } from '../../../../../manager/reports/notify/platform/send-mail.ts';
import { selfSigned } from '../../../../lib/worker/proxy-routes.ts';

const { chainPem: cert, keyPem: key } = selfSigned('localhost');
const usual = {
  EHLO: '250-hi\r\n250-STARTTLS\r\n250 AUTH PLAIN',
  STARTTLS: '220 go',
  AUTH: '235 ok',
  DATA: '354 go',
};
const mail = {
  from: 's@a.test',
  to: ['a@a.test', 'b@a.test'],
  messageId: '<1@a.test>',
  subject: 'one',
  text: '<b>x</b>\n',
};
const secured = (socket) => new TLSSocket(socket, { isServer: true, cert, key });

/** An SMTP server that replies by a command's line or its first word. */
async function listen(replies = {}, scheme = 'smtp') {
  const plain = [];
  const encrypted = [];
  const all = { ...usual, ...replies };
  const serve = (socket) => {
    let isData = false;
    const reader = createInterface({ input: socket, crlfDelay: Infinity });
    reader.on('error', () => socket.destroy());
    reader.on('line', (line) => {
      (socket.encrypted ? encrypted : plain).push(line);
      if (isData && line !== '.') return;
      isData = line === 'DATA';
      const reply = all[line] ?? all[line.split(' ')[0]] ?? '250 ok';
      socket.write(`${reply}\r\n`);
      if (reply === usual.STARTTLS) serve(secured(socket));
    });
    return socket;
  };
  const server = createServer((socket) =>
    serve(scheme === 'smtps' ? secured(socket) : socket).write('220 hi\r\n'),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const { port } = server.address();
  const send = (host = 'localhost', signal = AbortSignal.timeout(10_000), ownName = 'n1') =>
    sendMail({ ...mail, url: `${scheme}://${host}:${port}` }, signal, ownName);
  return { server, plain, encrypted, send };
}

function trust() {
  const trusted = getCACertificates();
  onTestFinished(() => setDefaultCACertificates(trusted));
  setDefaultCACertificates([cert]);
}

test.each(['smtp', 'smtps'])('%s sends a password only over verified TLS', async (scheme) => {
  const { send, plain, encrypted } = await listen({}, scheme);
  expect((await send('u:hush@localhost')).error).toContain('certificate is not trusted');
  trust();
  expect((await send('u:hush@127.0.0.1')).error).toBe('the certificate is for another host');
  expect(encrypted).toEqual([]);
  expect(await send('u@a.test:hu%2Fsh@localhost')).toEqual({ error: '' });
  expect(encrypted).toContain(`AUTH PLAIN ${btoa('\0u@a.test\0hu/sh')}`);
  expect(plain.join()).not.toContain('AUTH');
});

test('a server without TLS gets no password, and mail only without a login', async () => {
  const { send, plain } = await listen({ EHLO: '250-hi\r\n250 AUTH PLAIN', STARTTLS: '502 no' });
  expect((await send('u:hush@localhost')).error).toContain('a password is sent only over TLS');
  expect(plain.join()).not.toMatch(/AUTH|MAIL/);
  expect(await send()).toEqual({ error: '' });
});

test('a relay with a self-signed certificate gets plain text over TLS', async () => {
  const { send, encrypted } = await listen();
  expect(await send()).toEqual({ error: '' });
  expect(encrypted).toEqual(
    expect.arrayContaining([
      'Content-Type: text/plain; charset=utf-8',
      'Message-ID: <1@a.test>',
      '<b>x</b>',
    ]),
  );
});

test.each([
  [{ AUTH: '535 5.7.8 hush' }, 'the login (535 5.7.8)', { isRefused: false }],
  [{ MAIL: '553 hush' }, 'the sender (553)', { isRefused: false }],
  [{ RCPT: '550 hush' }, 'a@a.test, b@a.test (550)', { isRefused: false }],
  [{ 'RCPT TO:<b@a.test>': '550 hush' }, 'b@a.test (550)', { isPartial: true }],
  [{ '.': '451 hush' }, 'the message (451)', { isRefused: false }],
  [{ '.': '554 hush' }, 'the message (554)', { isRefused: true }],
])('names what %j refuses', async (replies, what, rest) => {
  trust();
  const { send } = await listen(replies);
  expect(await send('u:hush@localhost')).toEqual({
    error: `the mail server refused ${what}`,
    ...rest,
  });
});

test.each(['smtp', 'smtps'])(
  '%s leaves a server that hangs, and names one that is down',
  async (scheme) => {
    const { send, server, plain, encrypted } = await listen({ EHLO: '250-wait' }, scheme);
    trust();
    const stop = new AbortController();
    const sent = send('localhost', stop.signal);
    await expect.poll(() => [...plain, ...encrypted]).toHaveLength(1);
    stop.abort();
    expect((await sent).error).not.toMatch(/^$|block/);
    await once(server.close(), 'close');
    expect((await send()).error).toBe('the connection was refused');
  },
);

test.each([
  ['n1', 'a.test'],
  ['10.0.0.1', 'a.test'],
  ['n1.b.test', 'n1.b.test'],
])('the host %s greets as %s', async (ownName, name) => {
  const { send, plain, encrypted } = await listen();
  await send('localhost', undefined, ownName);
  expect([plain[0], encrypted[0]]).toEqual([`EHLO ${name}`, `EHLO ${name}`]);
});

test.each(['smtp', 'smtps'])('%s says that a silent port may be blocked', async (scheme) => {
  // The kernel drops the connections to a listener that accepts none and whose backlog is full.
  const listener = new Worker(
    `const server = require('node:net').createServer().listen({ host: '127.0.0.1', port: 0, backlog: 1 }, () => {
      require('node:worker_threads').parentPort.postMessage(server.address().port);
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
    });`,
    { eval: true },
  );
  const [port] = await once(listener, 'message');
  const backlog = [connect(port, '127.0.0.1'), connect(port, '127.0.0.1')];
  onTestFinished(async () => {
    for (const socket of backlog) socket.destroy();
    await listener.terminate();
  });
  await Promise.all(backlog.map((socket) => once(socket, 'connect')));
  const url = `${scheme}://127.0.0.1:${port}`;
  expect(await sendMail({ ...mail, url }, AbortSignal.timeout(1500))).toEqual({
    error: expect.stringContaining(`port ${port} timed out: hosting providers often block`),
    explainsTimeout: true,
  });
});
