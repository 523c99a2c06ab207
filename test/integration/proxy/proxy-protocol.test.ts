// HAProxy with `accept-proxy` reads the PROXY protocol headers of the proxy, on both of its network implementations.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createConnection } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { NodeClock } from '../../../common/platform/clock.ts';
import { NodeNet } from '../../../common/platform/net.ts';
import { seededRandom } from '../../../common/pure/random.ts';
import { newBalancing, newEndpoint, newEndpointSet } from '../../../proto/gen/dispatcher.ts';
import { newPortConfig } from '../../../proto/gen/specs.ts';
import { HandleNet } from '../../../worker/proxy/process/handle-net.ts';
import { NodeDatagrams } from '../../../worker/proxy/process/node-datagrams.ts';
import { memoryHttpPlatform } from '../../lib/fakes/memory-http-platform.ts';
import { tcpHandles } from '../../../worker/proxy/process/tcp-handles.ts';
import { Proxy } from '../../../worker/proxy/proxy.ts';
import { KeptLog } from '../../lib/fakes/kept-log.ts';
import { connectTo, freePort, readAll } from '../../lib/sockets.ts';

let directory, haproxy, targetPort;
beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'shoal-haproxy-'));
  targetPort = await freePort();
  const file = join(directory, 'haproxy.cfg');
  await writeFile(
    file,
    `global
  maxconn 16
frontend task
  mode http
  timeout client 30s
  bind 127.0.0.1:${targetPort} accept-proxy
  http-request return content-type text/plain lf-string "%ci %cp %fi %fp"
`,
  );
  haproxy = spawn('haproxy', ['-f', file, '-db'], { stdio: 'ignore' });
  await once(haproxy, 'spawn');
  const probe = () => connectTo(targetPort).then((socket) => socket.destroy().destroyed);
  await vi.waitFor(probe, { timeout: 15_000 });
});

afterAll(async () => {
  if (haproxy?.kill()) await once(haproxy, 'exit');
  await rm(directory, { recursive: true, force: true });
});

describe.each([
  ['handles', () => new HandleNet(tcpHandles(), new NodeNet())],
  ['node:net', () => new NodeNet()],
])('on %s', (_, newNet) => {
  test.each([1, 2])('version %i names the client and the address it called', async (version) => {
    await using proxy = new Proxy({
      http: memoryHttpPlatform(),
      net: newNet(),
      datagrams: new NodeDatagrams(),
      clock: new NodeClock(),
      random: seededRandom(1),
      log: new KeptLog(),
    });
    const port = await freePort();
    const set = newEndpointSet({
      ports: [newPortConfig({ publishedPort: port, targetPort })],
      endpoints: [newEndpoint({ taskId: 'haproxy', address: '127.0.0.1' })],
      balancing: newBalancing({ proxy: true, proxyProtocol: version }),
    });
    await proxy.apply(1, [set], new AbortController().signal);
    // The listener is dual-stack, so it sees the first client as ::ffff:127.200.0.9.
    for (const [localAddress, host] of [
      ['127.200.0.9', '127.0.0.7'],
      ['::1', '::1'],
    ]) {
      const socket = createConnection({ localAddress, host, port });
      await once(socket, 'connect');
      const expected = `${localAddress} ${socket.localPort} ${host} ${port}`;
      socket.write('GET / HTTP/1.0\r\n\r\n');
      expect((await readAll(socket)).split('\r\n\r\n')[1]).toBe(expected);
    }
  });
});
