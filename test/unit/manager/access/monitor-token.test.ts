import { expect, test } from 'vitest';

import { tokenView } from '../../../../manager/access/tokens/api-token.ts';
import { newApiTokenSpec } from '../../../../proto/gen/specs.ts';

const specWith = (role) => newApiTokenSpec({ name: 'grafana', role });

test('the role of a later version counts as the least privileged one', () => {
  expect(tokenView({ spec: specWith('auditor') }).role).toBe('monitor');
});
