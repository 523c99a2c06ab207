/** Shows that the order of a spec's secrets and configs does not make its tasks stale. */
import { expect, test } from 'vitest';

import { Freshness } from '../../../../manager/orchestrator/slot/freshness.ts';
import * as specs from '../../../../proto/gen/specs.ts';

function revisionOf(version, field, targets) {
  const references = targets.map((target) => specs.newFileReference({ id: 'one', target }));
  const container = specs.newContainerSpec({ [field]: references });
  return { version, spec: specs.newServiceSpec({ task: specs.newTaskSpec({ container }) }) };
}

test.each(['secrets', 'configs'])(
  '%s in another order replace no task; another target does',
  (field) => {
    const task = { revision: revisionOf(1, field, ['/a', '/b']) };
    const isStale = (targets) =>
      new Freshness(undefined, { current: revisionOf(2, field, targets) }).isStale(task);
    expect(isStale(['/b', '/a'])).toBe(false);
    expect(isStale(['/a', '/c'])).toBe(true);
  },
);
