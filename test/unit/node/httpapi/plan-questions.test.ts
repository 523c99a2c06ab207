import { expect, it } from 'vitest';
import { JsonFields } from '../../../../common/pure/json-fields.ts';
import { planForClient } from '../../../../node/httpapi/shapes/plan-questions.ts';

it('gives a client of 0.4.0 the optional questions as warnings', () => {
  const needed = { ID: 'a', Text: 'A', Consent: 'explicit' };
  const plan = { Questions: [needed, { ID: 'b', Text: 'B', Consent: 'optional' }], Warnings: [] };
  expect(planForClient(plan, new JsonFields({ KnowsConsent: true }))).toBe(plan);
  expect(planForClient(plan, new JsonFields({}))).toEqual({
    Questions: [needed],
    Warnings: [{ Message: 'B' }],
  });
});
