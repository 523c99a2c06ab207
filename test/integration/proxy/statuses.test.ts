// The statuses that verdicts rely on, from real servers: those of gRPC calls and of probes.
import { expect, test } from 'vitest';

import { statusOf } from '../../../common/platform/http-probe.ts';
import { routeTo } from '../../lib/worker/proxy-routes.ts';
import { askHttp2, HttpStage, never, startH2cTasks, startHttpTasks } from './http-stage.ts';
import { freePort } from '../../lib/sockets.ts';

test('a gRPC call counts by its grpc-status', async () => {
  await using stage = await HttpStage.start();
  await using tasks = await startH2cTasks(1, (stream, headers) => {
    const [, place, code] = headers[':path'].split('/');
    const head = { 'content-type': 'application/grpc' };
    const status = { 'grpc-status': code };
    if (place === 'head') return stream.respond({ ...head, ...status }, { endStream: true });
    stream.respond(head, { waitForTrailers: true });
    stream.on('wantTrailers', () => stream.sendTrailers(status));
    stream.end(place === 'late' ? 'message' : undefined);
  });
  await stage.route([routeTo('a.test', tasks, { h2c: true })]);
  await stage.daemon.client.nextTraffic(true, never);
  const session = stage.http2();
  for (const path of ['/head/13', '/trailers/14', '/late/2', '/head/5', '/late/0', '/trailers/0'])
    await askHttp2(session, { ':authority': 'a.test', ':path': path });
  expect((await stage.daemon.client.nextTraffic(false, never)).versions).toMatchObject([
    { requests: 6, errors: 3, clientErrors: 1 },
  ]);
});

test.each([false, true])('a probe follows no redirect, and gives up (h2c: %s)', async (h2c) => {
  const seen = [];
  await using tasks = await (h2c
    ? startH2cTasks(1, (stream, headers) => {
        seen.push({ ...headers, host: headers[':authority'] });
        if (headers[':path'] === '/')
          stream.respond({ ':status': 302, location: '/next' }, { endStream: true });
      })
    : startHttpTasks(1, ({ url, headers }, response) => {
        seen.push(headers);
        if (url === '/') response.writeHead(302, { location: '/next' }).end();
      }));
  const probe = { host: 'a.test', path: '/', port: tasks.port, h2c, timeoutMs: 5000 };
  const ask = (fields) => statusOf(tasks.backends[0].address, { ...probe, ...fields }, never);
  expect(await ask({})).toBe(302);
  expect(seen).toMatchObject([{ host: 'a.test', 'user-agent': 'Shoal-Probe' }]);
  expect(await ask({ path: '/hang', timeoutMs: 100 })).toBe(0);
  expect(await ask({ port: await freePort() })).toBe(0);
});
