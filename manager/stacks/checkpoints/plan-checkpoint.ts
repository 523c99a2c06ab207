// Decides whether a deploy begins with a checkpoint.
import {
  CheckpointState,
  newCheckpoint,
  Table,
  type Checkpoint,
} from '../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import type { StackPlan } from '../../../proto/http/stacks.ts';
import type { Project } from '../../../proto/ports/stack-api.ts';
import { checkpointLimits } from '../../../common/pure/stacks/checkpoint-limits.ts';
import { unrepairedFailure } from './rules/retention.ts';
import { absentNodeOf, checkpointScope } from './rules/scope.ts';
import { withoutCheckpointAdvice } from './rules/steps.ts';
import { checkpointView } from './rules/views.ts';
import { isScheduled } from '../../specs/services/cron-labels.ts';
import { isJobSpec } from '../../store/job.ts';
import { hasFeature } from '../../store/levels.ts';
import { isStopped } from '../../store/replicas.ts';
import type { StoreView } from '../../store/view.ts';
import { withErrors } from '../plan/checked-plan.ts';
import type { ServicePlan } from '../plan/service.ts';
import { convertedSizes } from '../plan/standbys.ts';
import type { Planned } from '../plan/plan.ts';
import { conditionOf } from '../release/rules/condition.ts';
import { hasHealthCheck } from '../../specs/tasks/serving.ts';
import { slotUsesOf } from '../../volumes/rules/users.ts';
import { commonMounts, databaseIn } from '../../volumes/rules/databases/writers.ts';
import { proxiesAskedFor } from '../../../common/pure/stacks/proxy-marks.ts';
import { dataRollbackAdvice } from './rules/advice.ts';
import { imageOf } from '../../images/rules/image-fetch.ts';

/** A release waits for a node that has been away for less than this, as during a reboot. */
const briefAbsenceMs = 300_000;

/** A release that runs a job or takes a one-way step is refused without its checkpoint, so the plan must have its version questions. */
export function planCheckpoint(view: StoreView, planned: Planned, project: Project): Planned {
  const { plan, services, copy } = planned;
  const mode = project.checkpoint;
  if (copy?.kept[0] && copy.kept.length === copy.unfilled.size) return planned;
  if (plan.Copy?.Volumes.length)
    return {
      ...planned,
      checkpoint: newCheckpoint({ isDemanded: true, sourceStack: plan.Copy.From }),
    };
  const isDemanded = mode === 'required';
  const isNeeded = !project.oneOff && (jobsOf(view, planned).length > 0 || isOneWay(plan));
  if (!isDemanded && !isNeeded && !services.some((one) => mayMigrate(view, one))) return planned;
  const next = services.map(({ spec }) => spec);
  const { obstacle, ...scope } = checkpointScope(view, plan.Stack, next);
  const without = (reason: string, isError = isDemanded || isNeeded): Planned => {
    const state = CheckpointState.checkpointSkipped;
    const omitted = scope.volumes.length === 0 ? scope.omitted : [];
    const skipped = newCheckpoint({ state, isDemanded, reason, omitted });
    const told = { ...plan, Checkpoint: checkpointView(view, skipped) };
    return { ...planned, plan: isError ? withRefusal(told, reason, isNeeded) : told };
  };
  if (plan.Unchanged) return without('nothing changes', false);
  const hasOthers = scope.omitted.length > 0 && services.some(({ before }) => before);
  if (scope.volumes.length === 0 && !hasOthers)
    return isDemanded ? without('the stack has no data yet', false) : planned;
  if (mode === 'off') return without('it is turned off', false);
  if (scope.volumes.length === 0) return without('the stack has no volume of its own');
  const database = isNeeded && !isDemanded ? omittedDatabase(view, services, scope) : undefined;
  if (database) return without(database);
  const absent = absentNodeOf(view, scope.volumes);
  const mayReturn = absent !== undefined && view.clusterMs - absent.updatedAtMs < briefAbsenceMs;
  if (obstacle !== undefined && !(isNeeded && mayReturn)) return without(obstacle);
  const converted = scope.volumes.find(({ name }) => convertedSizes(plan).has(name));
  if (converted)
    return without(
      `volume ${converted.name} loses its checkpoints when it gets its standby: first deploy only that label, with --no-checkpoint`,
    );
  const watched = isDemanded ? undefined : services.find((one) => isWatched(view, one, scope));
  if (watched)
    return without(
      `Traefik or autoheal would take ${watched.name} for unhealthy from the pause until its next health check. To accept that, pass --checkpoint or set x-shoal.checkpoint to required`,
    );
  const isRisky =
    isNeeded ||
    services.some(({ action, downtime }) => action !== 'remove' && downtime === 'brief');
  const limits = checkpointLimits(project.checkpointLimits, isRisky);
  const duty = hasFeature(view, 'neededCheckpoints')
    ? { isDemanded, isNeeded }
    : { isDemanded: isDemanded || isNeeded };
  const checkpoint = newCheckpoint({ ...scope, ...limits, ...duty });
  return {
    ...planned,
    checkpoint,
    plan: { ...plan, Checkpoint: checkpointView(view, checkpoint) },
  };
}

export function withRefusal(plan: StackPlan, reason: string, isNeeded: boolean): StackPlan {
  const advice = isNeeded ? `. ${withoutCheckpointAdvice}` : '';
  return withErrors(plan, [{ Message: `cannot take a checkpoint: ${reason}${advice}` }]);
}

/** A checkpoint without the stack's database could not undo a migration. */
function omittedDatabase(
  view: StoreView,
  services: readonly ServicePlan[],
  { omitted }: Pick<Checkpoint, 'omitted'>,
): string | undefined {
  for (const { spec } of services.filter(({ before }) => before))
    for (const mount of commonMounts(spec)) {
      const database = databaseIn(view, spec, mount);
      if (database && omitted.some(({ name }) => name === mount.source))
        return `it would lack the ${database} data in ${mount.source}, which is no volume of this stack alone. To take it anyway, pass --checkpoint or set x-shoal.checkpoint to required`;
    }
  return undefined;
}

function isOneWay({ Questions }: StackPlan): boolean {
  return Questions.some(({ ID }) => ID.startsWith('major/'));
}

/** Warns before a job runs on what a failed release has left, while a checkpoint can undo that. */
export function withRerunWarning(view: StoreView, planned: Planned): Planned {
  const { plan, services } = planned;
  const releases = view.row(Table.stacks, plan.Stack)?.releases;
  const failed = releases && unrepairedFailure(releases);
  if (!failed) return planned;
  const Message = `it runs on the data that the failed release ${failed.number} has left. To undo a partial migration, first ${dataRollbackAdvice(view, plan.Stack, failed)}`;
  const notes = services
    .filter((one) => isJobSpec(one.spec) && !isScheduled(one.spec) && mayMigrate(view, one))
    .map(({ name }) => ({ Service: name, Message }));
  return { ...planned, plan: { ...plan, Warnings: [...plan.Warnings, ...notes] } };
}

/** The engine shows a container as unhealthy from a pause until its next health check. */
function isWatched(
  view: StoreView,
  { before }: ServicePlan,
  { volumes }: Pick<Checkpoint, 'volumes'>,
): boolean {
  const spec = before?.current.spec;
  if (!spec || !hasHealthCheck(spec) || isStopped(spec)) return false;
  const mounted = slotUsesOf(view, before).flatMap(({ uses }) => uses.map(({ name }) => name));
  if (!volumes.some(({ name }) => mounted.includes(name))) return false;
  const { labels } = spec.task?.container ?? spec;
  return labels.has('autoheal') || proxiesAskedFor(labels, []).includes('traefik');
}

function mayMigrate(view: StoreView, service: ServicePlan): boolean {
  const { spec, before, pendingImage } = service;
  const isNew =
    !before || pendingImage !== undefined || codeOf(before.current.spec) !== codeOf(spec);
  return starts(service) && (isNew || isJob(view, service));
}

export function jobsOf(view: StoreView, { services }: Planned): readonly ServicePlan[] {
  return services.filter((one) => starts(one) && isJob(view, one));
}

function starts({ action }: ServicePlan): boolean {
  return !['unchanged', 'remove', 'orphan'].includes(action);
}

/** Includes a service that has ended by itself before. */
function isJob(view: StoreView, { spec, before }: ServicePlan): boolean {
  const last =
    before && conditionOf(view, before, { sinceRevision: Infinity, nowMs: view.clusterMs });
  return !isScheduled(spec) && (isJobSpec(spec) || last?.state === 'done');
}

/** The image and the mounted files of the project. */
function codeOf(spec: ServiceSpec): string {
  return [imageOf(spec), ...(spec.task?.container?.trees ?? []).map(({ hash }) => hash)].join();
}
