import { once } from 'node:events';
import { createServer } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { text } from 'node:stream/consumers';
import { getCACertificates, setDefaultCACertificates } from 'node:tls';
import { expect, onTestFinished, test } from 'vitest';

import { sendWebhook } from '../../../../../manager/reports/notify/platform/send-webhook.ts';
import { selfSigned } from '../../../../lib/worker/proxy-routes.ts';

async function listen(handler, server = createServer()) {
  server.on('request', handler).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => {
    server.close().closeAllConnections();
  });
  return { server, host: `127.0.0.1:${server.address().port}` };
}

function post(url, signal = AbortSignal.timeout(10_000)) {
  return sendWebhook({ method: 'POST', url, headers: { title: 'one' }, body: 'né' }, signal);
}

test('sends the body, the headers and the login of the URL, and follows no redirect', async () => {
  const seen = [];
  const { host } = await listen(async (request, response) => {
    seen.push({ url: request.url, ...request.headers, body: await text(request) });
    response.writeHead(307, { location: '/other' }).end();
  });
  expect(await post(`http://:tk_1@${host}/topic?a=b`)).toEqual({ status: 307 });
  const authorization = `Basic ${btoa(':tk_1')}`;
  expect(seen).toMatchObject([
    { url: '/topic?a=b', authorization, title: 'one', 'content-length': '3', body: 'né' },
  ]);
});

test('delivers over HTTPS only with a trusted certificate for the host, and says what is wrong with another', async () => {
  const { chainPem: cert, keyPem: key } = selfSigned('localhost');
  const { host } = await listen((_, response) => response.end(), createTlsServer({ cert, key }));
  const url = `https://${host.replace('127.0.0.1', 'localhost')}/`;
  expect((await post(url)).error).toMatch(/certificate is not trusted.*NODE_EXTRA_CA_CERTS/);
  const trusted = getCACertificates();
  onTestFinished(() => setDefaultCACertificates(trusted));
  setDefaultCACertificates([cert]);
  expect(await post(url)).toEqual({ status: 200 });
  expect(await post(`https://${host}/`)).toEqual({ error: 'the certificate is for another host' });
});

test('closes the connection instead of reading an endless body', async () => {
  const closed = Promise.withResolvers();
  const { host } = await listen((_, response) => {
    const write = () => response.write(Buffer.alloc(1 << 20));
    response.on('drain', write).on('close', closed.resolve);
    write();
  });
  expect(await post(`http://${host}/`, new AbortController().signal)).toEqual({ status: 200 });
  await closed.promise;
});

test('ends a request that hangs when its signal aborts', async () => {
  const stop = new AbortController();
  const { host } = await listen(() => stop.abort());
  expect(await post(`http://${host}/`, stop.signal)).toHaveProperty('error');
});

test('says why a request failed, without any part of the URL', async () => {
  const { host, server } = await listen(({ url, socket }) => {
    const upgrade = 'HTTP/1.1 101 OK\r\nconnection: upgrade\r\nupgrade: x\r\n\r\n';
    socket.end({ '/text': 'hush\r\n', '/upgrade': upgrade }[url] ?? '');
  });
  const errors = [];
  for (const url of [
    `http://${host}/hush`,
    `http://${host}/text`,
    `http://${host}/upgrade`,
    `https://${host}/hush`,
    `http://%hush@${host}/`,
  ])
    errors.push((await post(url)).error);
  server.close();
  errors.push((await post(`http://${host}/hush`)).error);
  expect(errors).toEqual([
    'the connection was closed without a response',
    'the request failed (HPE_INVALID_CONSTANT)',
    'the request failed (no valid response)',
    expect.stringMatching(/^the request failed \((EPROTO|ERR_SSL_\w+)\)$/),
    'the URL is not valid',
    'the connection was refused',
  ]);
});
