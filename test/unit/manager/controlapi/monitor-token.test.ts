import { expect, test } from 'vitest';

import { createTokenChange, tokenView } from '../../../../manager/controlapi/tokens/api-token.ts';
import { minLevelOf } from '../../../../manager/store/min-level.ts';
import { Store } from '../../../../manager/store/store.ts';
import { newApiTokenSpec } from '../../../../proto/gen/specs.ts';

const specWith = (role) => newApiTokenSpec({ name: 'grafana', role });

test('a monitor token needs level 3, because an older manager would take it for read-only', () => {
  const levelOf = (role) => minLevelOf(createTokenChange(new Store().view, 't', specWith(role)));
  expect(['monitor', 'read-only'].map(levelOf)).toEqual([3, 2]);
});

test('the role of a later version counts as the least privileged one', () => {
  expect(tokenView({ spec: specWith('auditor') }).role).toBe('monitor');
});
