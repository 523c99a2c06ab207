import { expect, test } from 'vitest';

import { heldMessage, withHold } from '../../../../manager/orchestrator/update/held-update.ts';
import {
  completedStatus,
  pausedStatus,
} from '../../../../manager/orchestrator/update/update-status.ts';
import { newServiceLifecycle, UpdateState } from '../../../../proto/gen/objects.ts';

test.each([
  [3, 'waiting for db'],
  [4, 'needs db, in any words'],
])('an update that is held at level %i stays so until it moves on', (level, reason) => {
  const status = newServiceLifecycle({ updateState: UpdateState.updating });
  const held = withHold({ level }, status, { reason });
  expect(held.isHeld).toBe(level === 4);
  expect(heldMessage(held)).toBe(`update ${reason}`);
  const later = [
    withHold({ level: 4 }, held, undefined),
    pausedStatus(held, ''),
    completedStatus(held, 1),
  ];
  for (const one of later) expect(heldMessage(one)).toBeUndefined();
});
