// Docker Desktop and Colima each have a socket in the user's home, and a Docker context that names it.
import { createHash } from 'node:crypto';
import { mkdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';

import { openRelay } from '../../../cli/platform/api-relay.ts';
import { dockerHost } from '../../../cli/platform/docker-host.ts';
import { FakeDaemon } from '../../lib/fakes/fake-daemon.ts';

test('DOCKER_HOST comes before DOCKER_CONTEXT, and that before the current context', async () => {
  await using desktop = await FakeDaemon.start();
  await using colima = await FakeDaemon.start();
  const settings = join(desktop.folder, '.docker');
  for (const [Name, engine] of Object.entries({ 'desktop-linux': desktop, colima })) {
    engine.answer('GET /version', { json: { Name } });
    const meta = join(settings, 'contexts/meta', createHash('sha256').update(Name).digest('hex'));
    mkdirSync(meta, { recursive: true });
    const Endpoints = { docker: { Host: engine.host } };
    writeFileSync(join(meta, 'meta.json'), JSON.stringify({ Name, Endpoints }));
  }
  writeFileSync(join(settings, 'config.json'), '{"currentContext":"desktop-linux"}');
  const { signal } = new AbortController();
  const reached = async (env) => {
    using api = await dockerHost({ HOME: desktop.folder, ...env }).openEngine(signal);
    return (await api.call({ method: 'GET', path: '/version' }, signal)).Name;
  };
  expect(await reached({})).toBe('desktop-linux');
  expect(await reached({ DOCKER_CONTEXT: 'colima' })).toBe('colima');
  expect(await reached({ DOCKER_CONTEXT: 'desktop-linux', DOCKER_HOST: colima.host })).toBe(
    'colima',
  );
});

test("a long TMPDIR does not cut the path of the relay's socket", async () => {
  vi.stubEnv('TMPDIR', `/tmp/${'x'.repeat(90)}`);
  onTestFinished(() => void vi.unstubAllEnvs());
  await using relay = await openRelay({});
  expect(statSync(relay.path).isSocket()).toBe(true);
});
