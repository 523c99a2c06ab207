import { expect, test } from 'vitest';
import { isTrimDue, type HeapUse } from '../../../../common/platform/heap-trim.ts';

const afterBurst: HeapUse = { utilization: 0.01, heapBytes: 40e6, grownBytes: 30e6 };

test('a small heap that has grown is trimmed when its thread is idle', () => {
  expect(isTrimDue(afterBurst)).toBe(true);
});

test.each([
  ['its thread is busy', { utilization: 0.2 }],
  ['it is large', { heapBytes: 500e6 }],
  ['it has hardly grown', { grownBytes: 2e6 }],
])('a heap is left alone when %s', (_why, other) => {
  expect(isTrimDue({ ...afterBurst, ...other })).toBe(false);
});
