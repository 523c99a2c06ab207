import { expect, test } from 'vitest';

import { unchangedBecause } from '../../../../common/pure/stacks/unchanged-cause.ts';
import { faultWith } from '../../../../manager/stacks/release/rules/progress.ts';
import { releaseSentence } from '../../../../manager/stacks/release/rules/state-change.ts';
import { newRelease, ReleaseState } from '../../../../proto/gen/objects.ts';

test.for([
  ['web exited', 'failed and stays in place: web exited'],
  [unchangedBecause('n1 is full'), 'failed: nothing was changed, because n1 is full'],
])('a failed release stays in place only if it changed something: %s', ([cause, predicate]) => {
  const failure = faultWith('', cause);
  const release = newRelease({ number: 1, state: ReleaseState.releaseFailed, failure });
  expect(releaseSentence('shop', release)).toBe(`release 1 of stack shop ${predicate}`);
});
