import type { JsonFields } from '../../../common/pure/json-fields.ts';
import type { StackPlan } from '../../../proto/http/stacks.ts';

/** A client of 0.4.0 without a terminal fails on any question, so it gets the optional ones as warnings. */
export function planForClient(plan: StackPlan, body: JsonFields): StackPlan {
  if (body.flag('KnowsConsent')) return plan;
  const optional = plan.Questions.filter(({ Consent }) => Consent === 'optional');
  return {
    ...plan,
    Questions: plan.Questions.filter((one) => !optional.includes(one)),
    Warnings: [...plan.Warnings, ...optional.map(({ Text }) => ({ Message: Text }))],
  };
}
