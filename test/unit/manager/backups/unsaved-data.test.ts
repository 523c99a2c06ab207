import { expect, test } from 'vitest';

import { unsavedRisks } from '../../../../manager/reports/risks/unsaved.ts';
import { backupCoverage } from '../../../../manager/backups/rules/backup-coverage.ts';
import { BackupsRig } from '../../../lib/manager/backups-rig.ts';
import { volumeSpec } from '../../../lib/manager/homes-rig.ts';

test.each([
  [{ image: 'redis:7' }, {}, 'redis'],
  [{ image: 'valkey/valkey', args: ['--appendonly', 'no'] }, {}, 'valkey'],
  [{ image: 'own', command: ['redis-server'] }, {}, 'redis'],
  [{ image: 'redis', args: ['--appendonly', 'yes'] }, {}, undefined],
  [{ image: 'redis', args: ['sh', '-c', 'redis-server --appendonly "yes"'] }, {}, undefined],
  [{ image: 'redis' }, { command: 'dump', replaces: '/m0' }, undefined],
  [{ image: 'redis', args: ['--save', ''] }, {}, undefined],
  [{ image: 'postgres' }, {}, undefined],
])(
  'a backup of %j with %j that records no save asks for a save by: %s',
  async (fields, labels, client) => {
    const rig = new BackupsRig();
    await rig.setRepository();
    const container = { ...volumeSpec('db').task.container, ...fields };
    await rig.deploy(labels, { task: { container } });
    expect((await rig.backUp()).Unsaved).toEqual(
      client && expect.stringContaining(`"shoal exec db ${client}-cli save"`),
    );
  },
);

test('the remedy names the replica that has the volume', async () => {
  const rig = new BackupsRig();
  await rig.setRepository();
  await rig.deploy({}, { image: 'redis', mounts: ['d{{.Task.Slot}}'], replicas: 2 });
  expect((await rig.backUp('d2')).Unsaved).toContain('"shoal exec db.2 redis-cli save"');
});

test("the node's report on the latest backup replaces the guess", async () => {
  const rig = new BackupsRig();
  await rig.setRepository();
  await rig.deploy({ schedule: '@daily' }, { image: 'redis' });
  const risks = () => unsavedRisks({ volumes: backupCoverage(rig.view) }).map(({ cause }) => cause);
  rig.reported = { unsaved: 'it refuses BGSAVE' };
  expect((await rig.backUp()).Unsaved).toMatch(/may LACK .* because it refuses BGSAVE$/);
  expect(risks()).toEqual([expect.stringContaining('it refuses BGSAVE')]);
  rig.reported = { unsaved: '' };
  expect((await rig.backUp()).Unsaved).toBeUndefined();
  expect(risks()).toEqual([]);
});
