import { afterAll, beforeAll, expect, test } from 'vitest';

import { outputOf } from '../lib/clients.ts';
import type { Database } from './database.ts';

/** Replaces the server on a healthy cluster. Each new server must run where the last one ran. */
export function restartSteps(db: Database): void {
  async function update(flags: string): Promise<void> {
    const old = await db.server();
    await db.bed.host(1).mustDocker('service', 'update', '--detach', ...flags.split(' '), 'db');
    const { host } = await db.server(old);
    await db.expectIntact();
    expect(host.name).toBe(old.host.name);
  }

  // Other tasks on the database's node make the scheduler prefer the nodes that lack the data.
  beforeAll(async () => {
    const { host } = await db.server();
    const flags = `--detach --name ballast --replicas 2 --constraint node.hostname==${host.name}`;
    await host.mustDocker('service', 'create', ...flags.split(' '), db.bed.image);
  });
  afterAll(async () => {
    await db.bed.host(1).mustDocker('service', 'rm', 'ballast');
  });

  test('a forced update', async () => {
    const beganMs = Date.now();
    await update('--force');
    const [old, next] = db.runs.all.slice(-2);
    const gapMs = Math.round((next?.fromMs ?? 0) - (old?.toMs ?? 0));
    console.log(
      `new connections failed for ${String(db.client.refusedForMs(beganMs))} ms; no container ran for ${String(gapMs)} ms`,
    );
  });

  test('docker kill', async () => {
    const old = await db.server();
    outputOf(await old.host.dockerOfEngine('kill', old.containerId));
    const { host } = await db.server(old);
    await db.expectIntact();
    expect(host.name).toBe(old.host.name);
  });

  test('a start-first update', async () => {
    await update('--update-order start-first --env-add ROUND=2');
  });
}
