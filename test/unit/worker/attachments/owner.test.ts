import { expect, test } from 'vitest';
import { taskLabels } from '../../../../common/pure/docker/task-labels.ts';
import { ownerOf } from '../../../../worker/attachments/owner.ts';

test('an ended task does not own the attachment that has its former address', () => {
  const address = '10.9.0.4';
  const plain = { Id: 'plain', State: 'exited', Labels: {}, FixedAddresses: { back: address } };
  const task = { ...plain, Id: 'task', Labels: { [taskLabels.taskId]: 't1' } };
  expect(ownerOf({ address }, 'back', [task])).toBeUndefined();
  expect(ownerOf({ address }, 'back', [task, plain])).toBe(plain);
});
