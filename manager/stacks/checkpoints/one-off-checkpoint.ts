// The release of `compose run --checkpoint`, which writes and judges no service.
import { refused, ShoalError } from '../../../common/pure/errors.ts';
import { Table } from '../../../proto/gen/objects.ts';
import type { Project } from '../../../proto/ports/stack-api.ts';
import { onStack, rulingOn } from '../../operations/ruling.ts';
import { heldText } from '../rollback/rules/data-rollback.ts';
import { latestRelease, servicesOfStack } from '../rules/stack.ts';
import type { StoreView } from '../../store/view.ts';
import { planCheckpoint } from './plan-checkpoint.ts';
import type { Planned } from '../plan/plan.ts';
import type { Staged } from '../release/staging.ts';

/** Undefined if the stack has no data yet. @throws ShoalError `failedPrecondition` */
export function checkpointRelease(
  view: StoreView,
  oneOff: Planned,
  project: Project,
): Staged | undefined {
  const { Stack: name } = oneOff.plan;
  const stack = view.row(Table.stacks, name);
  const confirm = (now: StoreView): void => refuseIfHeld(now, name);
  confirm(view);
  if (!latestRelease(stack) && servicesOfStack(view, name).length > 0)
    refuse('first deploy the stack with "shoal deploy"');
  const { plan, checkpoint } = planCheckpoint(view, oneOff, { ...project, checkpoint: 'required' });
  if (plan.Errors[0]) throw new ShoalError('failedPrecondition', plan.Errors[0].Message);
  if (!checkpoint && plan.Checkpoint?.Omitted[0]) refuse('the stack has no volume of its own');
  if (!checkpoint) return undefined;
  // The one-off's part only adds its volumes to the checkpoint.
  const services = oneOff.services.map((one) => ({ ...one, action: 'orphan' as const }));
  const summary = `checkpoint for "compose run ${services[0]?.name}"`;
  const release = { summary, checkpoint, isCheckpointOnly: true, hasFallback: true };
  const none = { creations: [], origin: undefined, pathClasses: new Map(), pathStates: new Map() };
  const { answers = [] } = stack?.releases ?? {};
  return { ...none, plan, services, release, answers, confirm, timeoutMs: 0, rollbackTo: 0 };
}

/** The success of any release lifts the hold of a failed data rollback, so a checkpoint must not run ahead of a one-off that waits for that hold. */
function refuseIfHeld(view: StoreView, name: string): void {
  if (rulingOn(view, onStack('one-off', name)).awaited.some(({ kind }) => kind === 'held'))
    refuse(heldText(view, view.row(Table.stacks, name)) ?? 'a data rollback has not succeeded');
}

function refuse(reason: string): never {
  throw refused(`cannot take a checkpoint: ${reason}`);
}
