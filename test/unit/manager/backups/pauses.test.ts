import { expect, test } from 'vitest';

import { PauseMethod } from '../../../../proto/gen/objects.ts';
import { BackupsRig } from '../../../lib/manager/backups-rig.ts';

test.each([
  [{ pausedMs: 310, pauseMethod: PauseMethod.pauseClone }, '0.3 s to clone the files'],
  [
    { pausedMs: 8000, pauseReason: 'the disk is full' },
    '8.0 s to upload the changed files, because the disk is full',
  ],
  [{ pausedMs: 8000 }, '8.0 s to upload the changed files'],
  [{}, undefined],
])('the status describes the pause %j', async (pause, text) => {
  const rig = new BackupsRig();
  await rig.setRepository();
  await rig.deploy({});
  rig.pause = pause;
  expect((await rig.backUp()).Last.Pause?.Text).toBe(text);
});
