import type { JsonFields } from '../../../common/pure/json-fields.ts';
import { isEnforced, type StackPlan } from '../../../proto/http/stacks.ts';

/** A client of 0.4.0 without a terminal fails on any question, so it gets those that the managers do not enforce as warnings. */
export function planForClient(plan: StackPlan, body: JsonFields): StackPlan {
  if (body.flag('KnowsConsent')) return plan;
  const optional = plan.Questions.filter(({ Consent }) => !isEnforced(Consent));
  return {
    ...plan,
    Questions: plan.Questions.filter((one) => !optional.includes(one)),
    Warnings: [...plan.Warnings, ...optional.map(({ Text }) => ({ Message: Text }))],
  };
}
