import { checkTransition } from '../../volumes/transition/check.ts';
import type { Transition } from '../../volumes/transition/transition.ts';
import type { PlanDraft } from './draft.ts';

/** Adds the findings of the transition check to a plan. */
export function planData(draft: PlanDraft, transition: Transition): void {
  for (const finding of checkTransition(transition)) {
    const { effect, service: Service, text } = finding;
    if (effect === 'ask') {
      const { id: ID, consent: Consent } = finding;
      draft.questions.push({ ID, Text: text, ...(Consent && { Consent }) });
    } else (effect === 'refuse' ? draft.errors : draft.warnings).push({ Service, Message: text });
  }
}
