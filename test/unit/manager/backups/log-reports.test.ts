import { expect, test } from 'vitest';

import { renderVerified } from '../../../../cli/commands/backups/render/backup-checks.ts';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { volumeSamples } from '../../../../manager/reports/metrics/volume-samples.ts';
import { recoveries } from '../../../../manager/volumes/rules/remedies.ts';
import { newLogBase } from '../../../../proto/gen/backups.ts';
import { newLogReplay } from '../../../../proto/gen/objects.ts';
import { admin, BackupsRig } from '../../../lib/manager/backups-rig.ts';
import { RestoreRig } from '../../../lib/manager/restore-rig.ts';

const hourMs = 3_600_000;

async function database(labels) {
  const rig = new BackupsRig();
  for (const id of ['n1', 'n2', 'n3']) rig.nodeDescription(id, { levelMax: 8 });
  await rig.setRepository();
  await rig.deploy({ schedule: '@daily', ...labels });
  await rig.fill('data', { database: 'PostgreSQL' });
  await rig.pass(10_000);
  return rig;
}

test("the log's window is in the status, the metrics and the remedy of a lost home", async () => {
  const rig = await database({ rewind: '1h' });
  const { sinceMs } = rig.volume().backups.log;
  expect(Date.parse((await rig.backups.status(admin, 'data')).Log.From)).toBe(sinceMs);
  rig.shipping = () => ({ chain: 'a', untilMs: sinceMs + 3 * hourMs, isCurrent: true });
  await rig.pass(10_000);
  const samples = [...volumeSamples(rig.view)].filter(({ spec }) => spec.name.includes('_log_'));
  expect(samples.map(({ value }) => value * 1000 - sinceMs)).toEqual([2 * hourMs, 3 * hourMs]);
  expect(recoveries(rig.view, rig.volume())[0].dataMs).toBe(sinceMs + 3 * hourMs);
});

test('verify replays the log on the newest snapshot, and fails if it is broken', async () => {
  const rig = await database({ rewind: '7d' });
  const verify = async () => {
    const request = { name: 'data', ref: '' };
    const lines = Array.fromAsync(await rig.api.backupChecks.verify(admin, request, admin.signal));
    await rig.pass(1000);
    return (await lines).at(-1);
  };
  const { Result } = await verify();
  expect(rig.jobs.findLast(({ step }) => step === 'testRestore').replay.target.atMs).toBe(0);
  const Replay = { Until: 'U', LastCommit: 'C' };
  expect(renderVerified({ ...Result, Replay }, 0)).toContain('replayed up to the commit of C');
  rig.hooks.readLog = () => Promise.reject(new ShoalError('failedPrecondition', 'it is missing'));
  expect((await verify()).Error).toContain('it is missing');
});

test('setting the location offers the key to a PostgreSQL that lacks it', async () => {
  const rig = await database({});
  expect((await rig.setRepository()).RewindHint).toMatch(/rewind: 7d.* of db\.$/);
  rig.isAppendOnly = true;
  await rig.backUp();
  await rig.pass(1000);
  expect((await rig.setRepository()).RewindHint).toContain('append-only');
  await rig.deploy({ schedule: '@daily', rewind: '7d' });
  expect((await rig.setRepository()).RewindHint).toBeUndefined();
});

test("the plan of a cluster's restore names the last commit, or the broken log", async () => {
  const rig = new RestoreRig();
  await rig.deployWith({ db: { volumes: ['data'] } });
  rig.backUp('data', { base: newLogBase() });
  await rig.backUpState();
  rig.readLog = async () => ({ replay: newLogReplay({ untilMs: 2000, commitMs: 1000 }) });
  expect((await rig.planRestore()).Warnings).toContain(
    'volume data comes back from snapshot 11111111 and its log up to 1970-01-01T00:00:02Z, whose last commit is that of 1970-01-01T00:00:01Z',
  );
  rig.readLog = () => Promise.reject(new ShoalError('failedPrecondition', 'it is missing'));
  expect((await rig.planRestore()).Warnings).toContain(
    'the restore of volume data may fail: it is missing',
  );
});
