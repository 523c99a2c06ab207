import { expect, test } from 'vitest';

import { heldMessage, withHold } from '../../../../manager/orchestrator/update/held-update.ts';
import {
  completedStatus,
  pausedStatus,
} from '../../../../manager/orchestrator/update/update-status.ts';
import { newServiceLifecycle, UpdateState } from '../../../../proto/gen/objects.ts';

test('an update that is held stays so until it moves on', () => {
  const status = newServiceLifecycle({ updateState: UpdateState.updating });
  const held = withHold(status, { reason: 'needs db, in any words' });
  expect(heldMessage(held)).toBe('update needs db, in any words');
  const later = [withHold(held, undefined), pausedStatus(held, ''), completedStatus(held, 1)];
  for (const one of later) expect(heldMessage(one)).toBeUndefined();
});

test('a hold that was stored without its flag is recognised by its message', () => {
  const message = 'update waiting for db';
  expect(heldMessage(newServiceLifecycle({ message }))).toBe(message);
});
