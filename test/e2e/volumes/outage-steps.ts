import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';

import type { Database } from './database.ts';

const partitionMs = 45_000;

/** Takes the database's node away for a while. The service must wait for it, and say so. */
export function outageSteps(db: Database): void {
  test('a partition of 45 s', async () => {
    const old = await db.server();
    const healed = sleep(partitionMs);
    await db.bed.part([old.host], db.others(old.host));
    try {
      await db.expectWaitsFor(old.host);
      // The isolated server still acknowledges rows, which a failover would lose.
      await db.untilWritable([old.host]);
      await healed;
    } finally {
      await db.bed.lose([]);
    }
    await db.swarm.settled();
    await db.expectIntact();
    expect((await db.server()).containerId).toBe(old.containerId);
  });

  test('a power loss and the return of its node', async () => {
    const old = await db.server();
    await db.runs.powerOff(old.host);
    try {
      await db.expectWaitsFor(old.host);
      // A service without a home would be replaced within this time.
      await sleep(25_000);
    } finally {
      db.runs.watch(old.host);
      await old.host.powerOn();
    }
    await db.swarm.settled();
    const { host } = await db.server(old);
    await db.expectIntact();
    expect(host.name).toBe(old.host.name);
  });

  test('a restart of every daemon', async () => {
    const old = await db.server();
    await Promise.all(db.bed.hosts.map((host) => host.kill()));
    await Promise.all(db.bed.hosts.map((host) => host.startDaemon()));
    await db.swarm.settled();
    await db.expectIntact();
    expect((await db.server()).containerId).toBe(old.containerId);

    // The restarted managers must still know the home.
    await old.host.mustDocker('service', 'update', '--detach', '--force', 'db');
    await db.server(old);
    await db.expectIntact();
  });
}
