// Shows which values of `shoal.drain` and `shoal.rebalance` are refused.
import { expect, test } from 'vitest';
import { checkLabels } from '../../../../../manager/controlapi/validate/labels.ts';
import {
  asksToRebalance,
  asksToStopFirst,
} from '../../../../../manager/specs/services/move-labels.ts';
import { newServiceSpec } from '../../../../../proto/gen/specs.ts';

const spec = (labels) => newServiceSpec({ labels: new Map(Object.entries(labels)) });

test('case, spaces and a carriage return do not matter', () => {
  const labelled = spec({ 'shoal.drain': ' Stop-First\r', 'shoal.rebalance': 'AUTO ' });
  checkLabels(labelled, undefined);
  expect([asksToStopFirst(labelled), asksToRebalance(labelled)]).toEqual([true, true]);
});

test.each([
  ['shoal.drain', 'no', 'invalid value "no" for label shoal.drain: must be auto or stop-first'],
  ['shoal.rebalance', '', 'invalid value "" for label shoal.rebalance: must be auto or manual'],
])('%s=%s is refused, unless the service has it already', (name, value, message) => {
  const labelled = spec({ [name]: value });
  expect(() => checkLabels(labelled, undefined)).toThrow(message);
  checkLabels(labelled, labelled);
});
