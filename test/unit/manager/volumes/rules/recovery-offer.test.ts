import { expect, test } from 'vitest';

import { recoverCommands } from '../../../../../manager/volumes/rules/remedies.ts';
import { BackupsRig } from '../../../../lib/manager/backups-rig.ts';

test('a recovery from a backup is offered only while a snapshot is known to exist', async () => {
  const rig = new BackupsRig();
  await rig.setRepository();
  await rig.deploy({ mode: 'pause' });
  const offer = (change) => {
    const row = rig.volume('data');
    return recoverCommands(rig.view, { ...row, backups: { ...row.backups, ...change } });
  };
  const success = { atMs: Number.MAX_SAFE_INTEGER };
  const without = /--from empty"; no intact backup is known/;
  expect(offer({})).toMatch(without);
  expect(offer({ success })).toContain('--from backup');
  expect(
    offer({ success, checks: { repositories: [{ kind: 'volume', affectsLatest: true }] } }),
  ).toMatch(without);
});
