import { expect, test } from 'vitest';
import { lastingRefusal, ShoalError } from '../../../../common/pure/errors.ts';
import { failureOf } from '../../../../manager/volumes/rules/changes.ts';
import { newVolumeOperation, VolumeOperationKind } from '../../../../proto/gen/objects.ts';

test.each([
  ['corrupt', 'abc', 'other words', 'damaged'],
  ['corrupt', '', 'other words', 'failed'],
  ['diskFull', 'abc', 'other words', 'lasting'],
  ['failedPrecondition', 'abc', 'volume shop_cancelled_orders is busy', 'failed'],
  ['unavailable', 'abc', 'other words', 'failed'],
] as const)('%s in a restore of "%s" with "%s" is %s', (thrown, snapshot, error, code) => {
  const operation = newVolumeOperation({ kind: VolumeOperationKind.operationRestore, snapshot });
  expect(failureOf(operation, new ShoalError(thrown, error))).toEqual({ code, error });
});

test('a lasting refusal needs no particular words', () => {
  const operation = newVolumeOperation({ kind: VolumeOperationKind.operationRestore });
  expect(failureOf(operation, lastingRefusal('other words')).code).toBe('lasting');
});
