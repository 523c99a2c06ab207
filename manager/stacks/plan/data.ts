import { checkTransition } from '../../volumes/transition/check.ts';
import type { Transition } from '../../volumes/transition/transition.ts';
import type { PlanDraft } from './draft.ts';
import { Table, type DataRollback } from '../../../proto/gen/objects.ts';
import { heldText } from '../rollback/rules/data-rollback.ts';
import type { StoreView } from '../../store/view.ts';

/** Adds the findings of the transition check to a plan. */
export function planData(draft: PlanDraft, transition: Transition): void {
  for (const finding of checkTransition(transition)) {
    const { effect, service: Service, text } = finding;
    if (effect === 'ask') draft.ask(finding.id, text);
    else (effect === 'refuse' ? draft.errors : draft.warnings).push({ Service, Message: text });
  }
}

/** Asks before a release starts what a failed data rollback keeps stopped. */
export function askAboutHold(draft: PlanDraft, view: StoreView, data?: DataRollback): void {
  const stack = view.row(Table.stacks, draft.stack);
  const text = heldText(view, stack);
  const mixed = stack?.releases.hold?.mixedVolumes ?? [];
  if (!text || (data && mixed.every((one) => data.volumes.some(({ name }) => name === one))))
    return;
  const Text = `${text}. This release starts on the data as it is.`;
  draft.ask('mixed-data', Text);
}
