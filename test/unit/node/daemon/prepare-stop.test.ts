import { expect, test } from 'vitest';

import { packageVersion } from '../../../../common/platform/package-version.ts';
import { prepareStop } from '../../../../node/daemon/prepare-stop.ts';

test.each([
  ['a restart keeps', packageVersion(), false, ['returning']],
  ['an upgrade first hands over', '0.0.1', false, ['handed over', 'returning']],
  ['a shutdown hands over', packageVersion(), true, ['handed over']],
])('%s the floating addresses', async (_, version, isShuttingDown, expected) => {
  const steps = [];
  const agent = {
    handOverAddresses: () => Promise.resolve().then(() => steps.push('handed over')),
    announce: async (intent) => steps.push(intent),
  };
  await prepareStop(agent, version, isShuttingDown);
  expect(steps).toEqual(expected);
});
