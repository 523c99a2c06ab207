// Runs stock Docker clients through the API to a real engine, for responses that combine the engine and the cluster.
import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import { findDockerClients, runCommand } from '../../e2e/lib/clients.ts';
import { busyboxImage as image, loadBusyboxImage } from '../lib/busybox-image.ts';
import { Typed } from '../../e2e/lib/typed.ts';
import { type Dockerd, startDockerd } from '../lib/dockerd.ts';
import { TestApi } from './test-api.ts';

let engine: Dockerd;
let api: TestApi;

beforeAll(async () => {
  engine = await startDockerd();
  api = await TestApi.start(engine.socketPath);
  await loadBusyboxImage(engine.socketPath);
});

afterAll(async () => {
  await api?.[Symbol.asyncDispose]();
  await engine?.stop();
});

describe.each(findDockerClients())('docker $version', ({ program, version }) => {
  const name = `box-${version.replaceAll('.', '-')}`;

  async function docker(...args: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await runCommand([program, ...args], api.environment);
    if (code !== 0) throw new Error(`docker ${args.join(' ')}: ${stderr}${stdout}`);
    return stdout;
  }

  beforeAll(async () => {
    await docker('run', '-d', '--name', name, image, 'busybox', 'sleep', '600');
  });

  test('version and info show both sides', async () => {
    expect(await docker('version')).toMatch(
      /Server: Shoal 1\.2\.3[\s\S]*Engine:[\s\S]*containerd:/,
    );
    const info = await docker('info');
    expect(info).toContain('Is Manager: true');
    expect(info).toMatch(/Storage Driver: \w+/);
  });

  test('ps and top see a container', async () => {
    expect(await docker('ps')).toContain(name);
    expect(await docker('top', name)).toContain('sleep');
  });

  test("networks are the engine's and the cluster's", async () => {
    const list = await docker('network', 'ls');
    expect(list).toMatch(/bridge\s+bridge\s+local/);
    expect(list).toMatch(/ingress\s+overlay\s+swarm/);
    await docker('network', 'create', `net-${name}`);
    expect(await docker('network', 'inspect', '-f', '{{.Driver}} {{.Scope}}', `net-${name}`)).toBe(
      'bridge local',
    );
    expect(await docker('network', 'inspect', '-f', '{{.Scope}}', 'ingress')).toBe('swarm');
    await docker('network', 'rm', `net-${name}`);
  });

  test("events are the engine's and the cluster's in one stream", async () => {
    const since = String(Math.floor(Date.now() / 1000) - 1);
    const format = ['--format', '{{.Type}} {{.Action}}'];
    await using events = new Typed(
      [program, 'events', '--since', since, ...format],
      api.environment,
    );
    const attributes = new Map([['name', 'web']]);
    const timeMs = Date.now();
    api.control.memory.note({ type: 'service', action: 'create', id: 's', attributes, timeMs });
    await docker('run', '--rm', image, 'busybox', 'true');
    await events.untilSaid('service create');
    await events.untilSaid('container start');
  });

  test('an image that no registry has is a warning of create after two seconds, not a hang', async () => {
    const started = performance.now();
    const { stderr } = await runCommand(
      [program, 'service', 'create', '-d', '--name', `s-${name}`, '192.0.2.1:5000/none:1'],
      api.environment,
    );
    expect(stderr).toContain('could not be accessed on a registry to record');
    expect(performance.now() - started).toBeLessThan(10_000);
  });
});
