import { rm } from 'node:fs/promises';
import { expect, test } from 'vitest';

import { setBackupRepository } from '../lib/backup-repository.ts';
import { outputOf } from '../lib/clients.ts';
import type { Database } from './database.ts';

/** Destroys a host for good, so it must come last. */
export function recoverySteps(db: Database): void {
  test('the loss of its node, up to the last backup', async () => {
    const old = await db.server();
    const survivors = db.others(old.host);
    // A node that ran the server before has a stale copy, which the backup must replace.
    const heir =
      survivors.find((one) => db.runs.all.some(({ host }) => host === one)) ?? survivors[0];
    await setBackupRepository(heir);
    await db.shoalOverRestart(heir, 'volume backup pgdata', /backing up/);
    await db.untilWritable();
    const backedUp = [...db.client.inserts];
    await db.shoal(heir, 'volume backup pgdata');
    await db.expectIntact();

    const format = '{{.Mountpoint}}';
    const data = outputOf(
      await old.host.dockerOfEngine('volume', 'inspect', '-f', format, 'pgdata'),
    );
    await db.runs.powerOff(old.host);
    await rm(data, { recursive: true });
    await db.expectWaitsFor(old.host);

    await db.shoalOverRestart(
      heir,
      `volume recover pgdata --to ${heir.name} --from backup --yes`,
      /^pgdata: /m,
    );
    const { host } = await db.server(old);
    await db.expectIntact(survivors, backedUp);
    expect(host.name).toBe(heir.name);
  });
}
