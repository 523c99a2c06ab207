// A deploy without changes says that the user wants what the stack runs.
import type { RequestContext } from '../../../common/ports/api-call.ts';
import { ReleaseState, Table } from '../../../proto/gen/objects.ts';
import { submitChange, type SubmitParts } from '../../proposer/submit.ts';
import { latestRelease, putReleases, readReleases } from '../rules/stack.ts';
import type { Planned } from '../plan/plan.ts';
import { stagingChange, stalePlan, commandsAfter } from './staging.ts';

/** Ends the commands for its services, and the report of a release that was rolled back, unless the deploy leaves out the service that failed. */
export async function withdrawFailures(
  parts: SubmitParts,
  context: RequestContext,
  { plan, services }: Planned,
): Promise<void> {
  const { view } = parts.proposer;
  const row = view.row(Table.stacks, plan.Stack);
  const latest = latestRelease(row);
  const isDue =
    latest?.state === ReleaseState.releaseRolledBack &&
    !latest.isWithdrawn &&
    !services.some(({ name, action }) => action === 'orphan' && name === latest.failure?.service);
  if (!isDue && !row?.releases.commands.length) return;
  await submitChange(parts, context, (now) => {
    const stack = now.row(Table.stacks, plan.Stack);
    if (stack === undefined) throw stalePlan(plan.Stack);
    const history = stack.releases.history.map((one) =>
      isDue && one.id === latest.id ? { ...one, isWithdrawn: true } : one,
    );
    return {
      ...stagingChange([putReleases(stack, { history, commands: commandsAfter(stack, services) })]),
      reads: [readReleases(stack)],
    };
  });
}
