import { expect, test } from 'vitest';

import { shipServices } from '../../../../cli/commands/compose/run-ship.ts';

test('the warnings of compose run name their services', async () => {
  const Warnings = [{ Service: 'db', Message: 'it publishes port 5432' }];
  const plan = { Stack: 'shop', Services: [], Errors: [], Questions: [], Warnings };
  let printed = '';
  const context = {
    terminal: { isInteractive: () => false },
    api: { call: async () => plan },
    err: (text) => (printed += text),
  };
  const shipment = {
    project: { model: { name: 'shop' } },
    prepared: { request: { Services: [], ExternalVolumes: [] }, paths: [], recipes: [] },
    disk: { origin: () => undefined },
    flags: {},
  };
  await shipServices(context, shipment, { ForOneOff: true }, new AbortController().signal);
  expect(printed).toBe('! db: it publishes port 5432\n');
});
