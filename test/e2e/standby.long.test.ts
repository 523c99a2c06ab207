// PostgreSQL on a volume with a standby, on emulated machines. The variables below choose the seed and the length.
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';

import { seededRandom } from '../../common/pure/random.ts';
import { MachineCluster } from './standby/cluster.ts';
import { Database, deployDatabase } from './standby/database.ts';
import { diagnose } from './standby/diagnostics.ts';
import { rowsLostWithoutFencing, soak, survive } from './standby/fault-steps.ts';
import { faultNames } from './standby/faults.ts';
import { swapRoles } from './standby/swap-steps.ts';
import { guardedLink } from './standby/link-steps.ts';
import { backUpAndRestore } from './standby/backup-steps.ts';
import { convertAndRemove } from './standby/conversion-steps.ts';
import { removeAddAndGrow } from './standby/command-steps.ts';

const seed = Number(process.env['SHOAL_STANDBY_SEED'] ?? Date.now() % 1_000_000);
const count = Number(process.env['SHOAL_STANDBY_FAULTS'] ?? 8);
const minutes = Number(process.env['SHOAL_STANDBY_SOAK_MINUTES'] ?? 3);
const limitMs = 1_800_000;

describe(`a database with a standby (seed ${seed})`, { timeout: limitMs }, () => {
  const started = new AsyncDisposableStack();
  let cluster: MachineCluster;
  let hasFailed = false;

  beforeAll(async () => {
    cluster = started.use(await MachineCluster.start());
  }, limitMs);
  afterAll(() => started.disposeAsync(), limitMs);
  beforeEach(({ onTestFailed, skip }) => {
    skip(hasFailed, 'an earlier step has failed');
    onTestFailed(async () => {
      hasFailed = true;
      console.log(await diagnose(cluster));
    }, limitMs);
  });

  test('is deployed from a Compose file', async () => {
    await deployDatabase(cluster);
    using database = new Database(cluster);
    expect(await database.missingRows()).toEqual([]);
  });

  test('keeps every row while its standby is removed, added and grown', async () => {
    using database = new Database(cluster);
    await removeAddAndGrow(database);
    expect(await database.missingRows()).toEqual([]);
  });

  test(`keeps every row through ${count} faults`, { timeout: (count + 1) * limitMs }, async () => {
    using database = new Database(cluster);
    const random = seededRandom(seed);
    for (const [index, name] of faultNames(count, random).entries())
      console.log(index + 1, await survive(database, name, random.fork(String(index))));
  });

  test('is backed up on the standby, and restored', async () => {
    using database = new Database(cluster);
    await backUpAndRestore(database, console.log);
  });

  test('replicates through ufw, on a port that no process reaches', async () => {
    using database = new Database(cluster);
    await guardedLink(database);
  });

  test('swaps the roles of its nodes', async () => {
    using database = new Database(cluster);
    await swapRoles(database);
  });

  test('writes under memory pressure', { timeout: minutes * 60_000 + limitMs }, async () => {
    using database = new Database(cluster);
    await soak(database, minutes, console.log);
  });

  test('converts a volume both ways, and removes it', () => convertAndRemove(cluster));

  test('loses rows when fencing is taken out', async () => {
    using database = new Database(cluster);
    expect(await rowsLostWithoutFencing(database)).toBeGreaterThan(0);
  });
});
