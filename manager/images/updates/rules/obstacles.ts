// When a schedule may not start a release.
import { Table } from '../../../../proto/gen/objects.ts';
import type { Problem, ProblemKind } from '../../../../proto/http/problems.ts';
import type { Activity } from '../../../operations/activity.ts';
import { rulingOn } from '../../../operations/ruling.ts';
import { releaseWork } from '../../../operations/turns.ts';
import { isScheduled } from '../../../specs/services/cron-labels.ts';
import { joinedServiceIds } from '../../../specs/services/shares.ts';
import { isJobSpec } from '../../../store/job.ts';
import { replicasUnder } from '../../../store/replicas.ts';
import type { ServiceRow } from '../../../store/rows.ts';
import type { StackRow } from '../../../store/tables/stacks.ts';
import type { StoreView } from '../../../store/view.ts';
import {
  containerCause,
  containerDatabases,
} from '../../../volumes/rules/databases/seen-databases.ts';
import { unrepairedFailure } from '../../../stacks/checkpoints/rules/retention.ts';
import { serviceCondition } from '../../../stacks/release/rules/current-condition.ts';
import { volumesOfStack } from '../../../stacks/data/rules/stack-volumes.ts';
import { currentRelease, oneOffsOfStack, servicesOfStack } from '../../../stacks/rules/stack.ts';
import { isSetByHand, type TagGroup } from './tags.ts';

const maintenanceKinds: ReadonlySet<ProblemKind> = new Set(['node-draining', 'node-recovering']);
const illKinds: ReadonlySet<ProblemKind> = new Set([
  'service-degraded',
  'service-crashing',
  'update-paused',
  'job-undone',
  'job-stuck',
]);

/** Whether a stack's schedule may start a release now. */
export type ScheduleDecision =
  | { readonly kind: 'go' }
  /** The stack itself is being changed, and that change may apply the image. The user is not notified. */
  | { readonly kind: 'stack-changing' }
  /** The obstacle ends by itself. The user is notified only if it lasts through the window. */
  | { readonly kind: 'wait' }
  /** Only a person can remove the obstacle, so the user is notified at once. */
  | { readonly kind: 'blocked'; readonly reason: string };

function blocked(reason: string): ScheduleDecision {
  return { kind: 'blocked', reason };
}

export function decideSchedule(
  view: StoreView,
  stack: StackRow,
  problems: readonly Problem[],
  nowMs: number,
): ScheduleDecision {
  const byTable = decideByTable(view, stack.id, nowMs);
  if (byTable.kind !== 'go') return byTable;
  const unauthorized = whyUnauthorized(view, stack, nowMs);
  return unauthorized ? blocked(unauthorized) : decideByHealth(view, stack, problems, nowMs);
}

/** What the table of operations says about the stack's schedule. */
export function decideByTable(view: StoreView, stack: string, nowMs: number): ScheduleDecision {
  const stops = oneOffsOfStack(view, stack).map(({ id }) => id);
  // The schedule asks again while it holds the stack's lock.
  const owns = ({ kind, release }: Activity): boolean => kind === 'update-start' && !release;
  const wanted = { ...releaseWork(view, 'update', stack, stops), stacks: [stack], owns };
  const { awaited } = rulingOn(view, wanted, nowMs);
  const isChange = ({ kind, release }: Activity): boolean =>
    release !== undefined || kind === 'staging' || kind === 'removal';
  if (awaited.some((one) => one.stack === stack && isChange(one)))
    return { kind: 'stack-changing' };
  const [obstacle] = awaited;
  if (obstacle?.kind === 'held') return blocked("the stack's last release has failed");
  if (obstacle?.kind === 'one-off') return blocked('a "compose run" is in progress');
  return { kind: obstacle ? 'wait' : 'go' };
}

/** A schedule updates only a healthy stack. It waits while a service starts, or a node drains or recovers. */
function decideByHealth(
  view: StoreView,
  stack: StackRow,
  problems: readonly Problem[],
  nowMs: number,
): ScheduleDecision {
  const { id, releases } = stack;
  if (problems.some(({ Kind }) => maintenanceKinds.has(Kind))) return { kind: 'wait' };
  if (currentRelease(stack) === undefined) return blocked("the stack's last release has failed");
  const failed = unrepairedFailure(releases);
  if (failed)
    return blocked(
      `the failed release ${failed.number} may have damaged the data: roll that back, or deploy`,
    );
  const services = servicesOfStack(view, id);
  const volumes = volumesOfStack(view, id);
  const own = { stack: [id], volume: volumes, service: services.map((one): string => one.id) };
  const problem = problems
    .filter(({ Kind, Severity }) => Severity === 'critical' || illKinds.has(Kind))
    .find(({ Subject }) =>
      Object.entries(own).some(([type, ids]) => type === Subject.Type && ids.includes(Subject.ID)),
    );
  if (problem) return blocked(`"shoal status" reports ${problem.Kind} for ${problem.Subject.Name}`);
  const stateOf = (row: ServiceRow): string => serviceCondition(view, row, nowMs).State;
  const down = services.find((row) => row.job === undefined && stateOf(row) === 'failed');
  if (down) return blocked(`${down.current.spec.name} has failed`);
  const isChanging = services.some((row) => row.job === undefined && stateOf(row) === 'starting');
  return { kind: isChanging ? 'wait' : 'go' };
}

/** Says why only a person may update these services. */
export function whyManual(view: StoreView, { members }: TagGroup): string | undefined {
  const changed = members.find(({ row }) => isSetByHand(view, row));
  if (changed) return `the image of ${changed.name} was set outside a release`;
  const specs = members.map(({ row }) => row.current.spec);
  const judged = specs.some((spec) => !isJobSpec(spec))
    ? specs.filter((spec) => !isJobSpec(spec))
    : specs;
  if (judged.every((spec) => isScheduled(spec) || replicasUnder(spec, undefined) === 0))
    return 'its services are stopped or cron jobs, so no verdict is possible';
  return undefined;
}

/**
 * Names a database in a container that a release puts at risk. No checkpoint has that data.
 * @param replaced the ids of the services that get new tasks, which their sidecars then get too
 */
export function whyDataAtRisk(
  view: StoreView,
  stack: string,
  replaced: readonly string[],
  runsJob = false,
): string | undefined {
  const remedy = '; if it may be lost, declare its directory disposable in x-shoal.mounts';
  const isReplaced = ({ id, current }: ServiceRow): boolean =>
    [id, ...joinedServiceIds(view, current.spec)].some((one) => replaced.includes(one));
  return servicesOfStack(view, stack).flatMap((row) =>
    containerDatabases(view, row)
      // Another service may write to a mounted file.
      .filter(({ mount }) => runsJob || mount !== undefined || isReplaced(row))
      .map((one) => `${row.current.spec.name} ${containerCause(one)}${one.mount ? '' : remedy}`),
  )[0];
}

/** Says why the schedules of a stack have no rights. */
export function whyUnauthorized(
  view: StoreView,
  { memory }: StackRow,
  nowMs: number,
): string | undefined {
  const { tokenName = '', tokenId = '' } = memory.updates ?? {};
  const token = view.row(Table.apiTokens, tokenId);
  if (tokenName === '' || (token && nowMs < (token.spec.expiresAtMs || Infinity))) return undefined;
  return `the token ${tokenName}, which has deployed the stack, ${token ? 'has expired' : 'was removed'}`;
}
