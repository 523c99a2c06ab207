import { expect, test } from 'vitest';

import { renderPlan } from '../../../../cli/commands/stacks/render/stacks.ts';

test('a plan with errors blames no node for the missing estimate', () => {
  const Checkpoint = { State: 'planned', Volumes: [{ Name: 'data' }], Omitted: [] };
  const plan = { Stack: 'shop', Checkpoint, Services: [], Creates: [], Warnings: [] };
  expect(renderPlan({ ...plan, Errors: [] })).toContain('a node gave no estimate');
  expect(renderPlan({ ...plan, Errors: [{ Message: 'bad' }] })).toMatch(/can be rolled back\n$/);
});
