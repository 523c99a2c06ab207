// Clients and tasks that abort at random, in every combination of protocols. The proxy must survive, mix up no response and leak no request.
import { Agent } from 'node:http';
import type { ClientHttp2Session } from 'node:http2';
import { Agent as TlsAgent } from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { seededRandom } from '../../../common/pure/random.ts';
import { seed } from '../../lib/worker/http-fuzz.ts';
import { routeTo, selfSigned } from '../../lib/worker/proxy-routes.ts';
import { askHttp2, HttpStage, never, startH2cTasks, startHttpTasks } from './http-stage.ts';

const requests = 6_000;
const hosts = ['one.test', 'two.test'] as const;

it('survives random aborts on both sides', async () => {
  const random = seededRandom(seed);
  const size = () => (random.below(10) === 0 ? random.below(300_000) : random.below(100));
  await using plain = await startHttpTasks(2, (incoming, response) => {
    const fate = random.below(20);
    const finish = () => response.end(`${incoming.url} ${'x'.repeat(size())}.`);
    if (fate === 0) response.destroy();
    else if (fate === 1) response.write('half', () => response.destroy());
    else if (fate === 2) finish();
    else incoming.resume().on('end', finish);
  });
  await using h2c = await startH2cTasks(2, (stream, headers) => {
    const fate = random.below(40);
    const finish = () => {
      if (stream.destroyed || stream.closed) return;
      stream.respond({ ':status': 200 });
      stream.end(`${headers[':path']} ${'x'.repeat(size())}.`);
    };
    if (fate === 0) stream.destroy(new Error('aborted'));
    else if (fate === 1) stream.session?.destroy(new Error('aborted'));
    else if (fate === 2) finish();
    else stream.resume().on('end', finish);
    if (fate === 3) stream.session?.close();
  });
  await using stage = await HttpStage.start();
  await stage.certify([selfSigned(...hosts)]);
  const tlsOnly = routeTo(hosts[0], plain, { hosts: [...hosts], pathPrefix: '/tls', tls: true });
  await stage.route([routeTo(hosts[0], plain), routeTo(hosts[1], h2c, { h2c: true }), tlsOnly]);
  const { pid } = stage.daemon.client.status();

  let sent = 0;
  let answered = 0;
  const client = async (index: number) => {
    const host = hosts[index % 2] ?? '';
    const tls = (index & 2) === 0 ? {} : { serverName: host };
    const agent = new (tls.serverName === undefined ? Agent : TlsAgent)({ keepAlive: true });
    let session: ClientHttp2Session | undefined;
    for (; sent < requests; sent += 1) {
      const path = `/${index}/${sent}`;
      const body = 'x'.repeat(size());
      const method = random.below(2) === 0 ? 'PUT' : 'POST';
      if ((index & 4) !== 0 && session?.destroyed !== false) session = stage.http2(tls.serverName);
      const asking =
        session === undefined
          ? stage.ask(host, { ...tls, path, method, body, agent })
          : askHttp2(session, { ':authority': host, ':path': path, ':method': method }, body);
      const settled = asking.catch(() => undefined);
      if (random.below(20) === 0) {
        await sleep(random.below(4));
        (session ?? agent).destroy();
        continue;
      }
      const reply = await settled;
      if (reply?.status !== 200) continue;
      expect(reply.body.replaceAll('x', '')).toBe(`${path} .`);
      answered += 1;
    }
    agent.destroy();
  };
  await Promise.all(Array.from({ length: 16 }, (_, index) => client(index)));

  expect(answered).toBeGreaterThan(requests / 2);
  expect(stage.daemon.client.status().pid).toBe(pid);
  await expect
    .poll(async () => (await stage.daemon.client.stats(never)).tasks, { timeout: 30_000 })
    .toEqual([]);
}, 180_000);
