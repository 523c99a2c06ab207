import { rewindLabel } from '../../../common/pure/labels/labels.ts';
import { backupLabel } from '../../backups/rules/backup-labels.ts';
import { rewindTargets, rewindWindowMs } from '../../backups/rules/rewind.ts';
import { checkTransition } from '../../volumes/transition/check.ts';
import type { Transition } from '../../volumes/transition/transition.ts';
import type { PlanDraft } from './draft.ts';
import type { ServicePlan } from './service.ts';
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

/** Asks before a release lets the stored log of a database expire sooner. */
export function askAboutLogs(
  draft: PlanDraft,
  view: StoreView,
  members: readonly ServicePlan[],
): void {
  for (const { name, spec, before } of members) {
    const windowMs = rewindWindowMs(spec) ?? 0;
    if (windowMs >= (rewindWindowMs(before?.current.spec) ?? 0)) continue;
    if (!rewindTargets(view).some(({ service }) => service.id === before?.id)) continue;
    const text = windowMs
      ? `This release shortens backup.rewind of ${name} to ${backupLabel(spec, rewindLabel)}, so its earlier moments expire.`
      : `This release removes backup.rewind from ${name}. Its log is no longer backed up, and the moments that can be restored now expire.`;
    draft.ask(`rewind/${name}`, text);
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
