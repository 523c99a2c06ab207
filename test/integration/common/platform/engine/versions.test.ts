// Tests the API versions of the daemon's and the client's calls against servers that accept a range of them.
import { once } from 'node:events';
import { mkdtempDisposableSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';

import { ApiClient } from '../../../../../cli/platform/api-client.ts';
import { dockerHost } from '../../../../../cli/platform/docker-host.ts';
import { openTransport } from '../../../../../cli/platform/transport.ts';
import { EngineClient } from '../../../../../common/platform/engine/client.ts';
import { EngineSocket } from '../../../../../node/httpapi/adapter/engine-http.ts';
import { readEngine } from '../../../../../node/httpapi/engine-calls.ts';

const signal = new AbortController().signal;
const containers = [{ SizeRw: 5 }];
const cache = [{ Size: 7 }, { Size: 11, InUse: true }];

function usageAt(minor: number, query: URLSearchParams) {
  if (minor < 52) return { Containers: containers, BuildCache: cache };
  const items = (Items) => (query.get('verbose') === '1' ? { Items } : {});
  return { ContainerUsage: items(containers), BuildCacheUsage: items(cache) };
}

/** `calls` has the path of each accepted request but those that negotiate. */
async function engineOf(oldest: number, newest: number) {
  const folder = mkdtempDisposableSync(join(tmpdir(), 'shoal-versions-'));
  const socket = join(folder.path, 's');
  const range = { oldest, newest };
  const calls = [];
  const server = createServer((request, response) => {
    const { pathname, searchParams } = new URL(request.url, 'http://engine');
    const minor = Number(/^\/v1\.(\d+)\//.exec(pathname)?.[1] ?? range.newest);
    const send = (status, body) =>
      response.writeHead(status, { 'api-version': `1.${range.newest}` }).end(JSON.stringify(body));
    if (minor < range.oldest) {
      const message = `client version 1.${minor} is too old. Minimum supported API version is 1.${range.oldest}`;
      return send(400, { message });
    }
    if (!['/_ping', '/version'].includes(pathname)) calls.push(pathname);
    send(200, { MinAPIVersion: `1.${range.oldest}`, ...usageAt(minor, searchParams) });
  });
  await once(server.listen(socket), 'listening');
  onTestFinished(() => {
    server.close().closeAllConnections();
    folder.remove();
  });
  return { socket, range, calls };
}

const engines = [
  { oldest: 12, newest: 41, usual: 41, latest: 41 },
  { oldest: 24, newest: 51, usual: 47, latest: 51 },
  { oldest: 52, newest: 60, usual: 52, latest: 56 },
  { oldest: 58, newest: 60, usual: 58, latest: 58 },
];

test.each(engines)('the daemon names a version to an engine of $oldest to $newest', async (one) => {
  const { socket, calls } = await engineOf(one.oldest, one.newest);
  await using engine = new EngineClient(socket);
  expect(await engine.imageStore.otherLayers(signal)).toEqual({ containers: 5, 'build-cache': 18 });
  expect(await engine.imageStore.unusedBuildCacheBytes(signal)).toBe(7);
  await engine.volumes.listLocal(signal);
  await engine.images.list('app', signal);
  await engine.images.find('app', signal);
  await engine.inspectImage('app', signal);
  await readEngine(new EngineSocket(socket), '/exec/a/json', signal);
  expect(calls).toEqual([
    ...['system/df', 'system/df', 'volumes', 'images/json'].map((to) => `/v1.${one.usual}/${to}`),
    ...['images/app', 'images/app', 'exec/a'].map((to) => `/v1.${one.latest}/${to}/json`),
  ]);
});

test.each(engines)('the client names a version to an engine of $oldest to $newest', async (one) => {
  const { socket, calls } = await engineOf(one.oldest, one.newest);
  const host = `unix://${socket}`;
  using engine = await dockerHost({ DOCKER_HOST: host }).openEngine(signal);
  using daemon = new ApiClient(openTransport({ host }));
  for (const api of [engine, daemon])
    for (const path of ['/images/json', '/services'])
      await api.call({ method: 'GET', path }, signal);
  const images = `/v1.${one.latest}/images/json`;
  expect(calls).toEqual([images, `/v1.${one.newest}/services`, images, '/services']);
});

test('the daemon negotiates again with an engine that was replaced', async () => {
  const { socket, range, calls } = await engineOf(12, 41);
  await using engine = new EngineClient(socket);
  await engine.volumes.listLocal(signal);
  Object.assign(range, { oldest: 44, newest: 52 });
  await expect(engine.volumes.listLocal(signal)).rejects.toMatchObject({
    code: 'engineUnavailable',
  });
  await engine.volumes.listLocal(signal);
  expect(calls).toEqual(['/v1.41/volumes', '/v1.47/volumes']);
});
