// PostgreSQL on a volume with a standby, on emulated machines. The variables below choose the seed and the length.
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';

import { seededRandom } from '../../common/pure/random.ts';
import { releases } from '../lib/releases.ts';
import { MachineCluster } from './standby/cluster.ts';
import { Database, deployDatabase } from './standby/database.ts';
import { diagnose } from './standby/diagnostics.ts';
import { rowsLostWithoutFencing, soak, survive } from './standby/fault-steps.ts';
import { faultNames } from './standby/faults.ts';
import { swapRoles } from './standby/swap-steps.ts';
import { guardedLink } from './standby/link-steps.ts';
import { backUpAndRestore } from './standby/backup-steps.ts';
import { returnToCheckpoint } from './standby/checkpoint-steps.ts';
import { convertAndRemove } from './standby/conversion-steps.ts';
import { removeAddAndGrow } from './standby/command-steps.ts';
import { cutResyncs } from './standby/resync-steps.ts';
import {
  findChangedBlock,
  freezeBesidePausedStandby,
  upgradeAndVerify,
} from './standby/verify-steps.ts';

const seed = Number(process.env['SHOAL_STANDBY_SEED'] ?? 1);
const count = Number(process.env['SHOAL_STANDBY_FAULTS'] ?? 8);
const cuts = Number(process.env['SHOAL_STANDBY_CUTS'] ?? 4);
/** Shows that the power cuts damage a standby of 0.4.0. */
const staysOld = process.env['SHOAL_STANDBY_UPGRADE'] === 'no';
const minutes = Number(process.env['SHOAL_STANDBY_SOAK_MINUTES'] ?? 3);
const limitMs = 1_800_000;

describe(`a database with a standby (seed ${seed})`, { timeout: limitMs }, () => {
  const started = new AsyncDisposableStack();
  let cluster: MachineCluster;
  let hasFailed = false;

  beforeAll(async () => {
    const release = releases.find(({ level }) => level === 4);
    cluster = started.use(await MachineCluster.start({ release }));
  }, limitMs);
  afterAll(() => started.disposeAsync(), limitMs);
  beforeEach(({ onTestFailed, skip }) => {
    skip(hasFailed, 'an earlier step has failed');
    onTestFailed(async () => {
      hasFailed = true;
      console.log(await diagnose(cluster));
    }, limitMs);
  });

  test('is deployed on 0.4.0, and verified after the upgrade', async () => {
    await deployDatabase(cluster);
    using database = new Database(cluster);
    if (!staysOld) await upgradeAndVerify(database);
    expect(await database.missingRows()).toEqual([]);
  });

  test("finds a changed block, and keeps the standby's image", async () => {
    using database = new Database(cluster);
    await findChangedBlock(database);
  });

  test('stays on a frozen home if it cannot run on the standby', async () => {
    using database = new Database(cluster);
    await freezeBesidePausedStandby(database);
  });

  test('converts a volume both ways, and removes it', () => convertAndRemove(cluster));

  test('keeps every row while its standby is removed, added and grown', async () => {
    using database = new Database(cluster);
    await removeAddAndGrow(database);
    expect(await database.missingRows()).toEqual([]);
  });

  test(`keeps equal images through ${cuts} power cuts`, { timeout: (cuts + 1) * limitMs }, () =>
    cutResyncs(cluster, cuts, seededRandom(seed), console.log),
  );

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

  test('returns to a checkpoint', async () => {
    using database = new Database(cluster);
    await returnToCheckpoint(database, console.log);
  });

  test('writes under memory pressure', { timeout: minutes * 60_000 + limitMs }, async () => {
    using database = new Database(cluster);
    await soak(database, minutes, console.log);
  });

  test('loses rows when fencing is taken out', async () => {
    using database = new Database(cluster);
    expect(await rowsLostWithoutFencing(database)).toBeGreaterThan(0);
  });
});
