import { expect, it } from 'vitest';
import { JsonFields } from '../../../../common/pure/json-fields.ts';
import { planForClient } from '../../../../node/httpapi/shapes/plan-questions.ts';

it.each(['optional', 'client'])(
  'gives a client of 0.4.0 the %s questions as warnings',
  (Consent) => {
    const needed = { ID: 'a', Text: 'A', Consent: 'explicit' };
    const plan = { Questions: [needed, { ID: 'b', Text: 'B', Consent }], Warnings: [] };
    expect(planForClient(plan, new JsonFields({ KnowsConsent: true }))).toBe(plan);
    expect(planForClient(plan, new JsonFields({}))).toEqual({
      Questions: [needed],
      Warnings: [{ Message: 'B' }],
    });
  },
);
