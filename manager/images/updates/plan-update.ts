// The plan of an image update: the services as they run, with other digests.
import { shortList } from '../../../common/pure/text/phrases.ts';
import { newUpdateSettings, Table } from '../../../proto/gen/objects.ts';
import type { CheckpointMode } from '../../../proto/http/checkpoints.ts';
import type { PlanNote, ReleaseOptions } from '../../../proto/http/stacks.ts';
import { checkpointScope } from '../../stacks/checkpoints/rules/scope.ts';
import { leftOutText } from '../../stacks/checkpoints/rules/steps.ts';
import { recordedDependencies } from '../../stacks/rules/compose-dependencies.ts';
import { currentRelease } from '../../stacks/rules/stack.ts';
import { whyDataAtRisk } from './rules/obstacles.ts';
import { updatedServices, type TagGroup, type TagMember } from './rules/tags.ts';
import { isStopped } from '../../store/replicas.ts';
import type { StackRow } from '../../store/tables/stacks.ts';
import type { StoreView } from '../../store/view.ts';
import type { LookedUpProject } from '../../access/stack-tokens/project.ts';
import { jobsOf } from '../../stacks/checkpoints/plan-checkpoint.ts';
import { withImage } from '../../stacks/plan/images.ts';
import type { Goal, PlanContext, Planned } from '../../stacks/plan/plan.ts';
import { dependencyOf } from '../../stacks/rollback/rollback.ts';
import { stalePlan, type Staged } from '../../stacks/release/staging.ts';
import { deployedRecords } from '../../stacks/variables/stored.ts';

/** A tag and the digest to which its services move. */
export interface Move {
  readonly group: TagGroup;
  readonly digest: string;
}

/** The longest pause that a schedule may cause, and the default time for its copy, for which no person waits. */
const scheduledLimits = { pauseLimitMs: 10_000, copyLimitMs: 1_800_000 };

/** A project that has only the stack's settings. Its empty `images` mean that a registry has confirmed each image. */
export function projectOfUpdate(
  { memory, releases }: StackRow,
  given: CheckpointMode | undefined,
): LookedUpProject {
  // A stack that was last deployed before 0.6.0 has no stored settings.
  const wasDemanded = releases.history.findLast(
    (one) => !one.isUpdate && !one.rollbackTo && !one.isCheckpointOnly,
  )?.checkpoint?.isDemanded;
  const stored = memory.updates?.checkpoint ?? (wasDemanded ? 'required' : '');
  return {
    services: [],
    networks: [],
    files: [],
    externalVolumes: [],
    pendingTrees: [],
    errors: [],
    pathClasses: new Map(),
    pathStates: new Map(),
    preferredNodes: new Map(),
    pendingImages: new Map(),
    images: new Map(),
    prune: false,
    checkpoint: given ?? ((stored || undefined) as CheckpointMode | undefined),
    checkpointLimits: memory.updates ?? newUpdateSettings(),
  };
}

export function goalOfUpdate({ stored, draft }: PlanContext, moves: readonly Move[]): Goal {
  const stack = stored.row(Table.stacks, draft.stack);
  const all = updatedServices(stored, draft.stack);
  const isStale = ({ row }: TagMember): boolean =>
    stored.service(row.id)?.current.version !== row.current.version;
  if (moves.some(({ group }) => group.members.some(isStale))) throw stalePlan(draft.stack);
  const records = deployedRecords(stored, draft.stack);
  const services = all.map(({ name, row, digest }) => {
    const { spec } = row.current;
    const move = moves.find(
      (one) => one.digest !== digest && one.group.members.some((member) => member.name === name),
    );
    const dependsOn = recordedDependencies(stored, spec.name, stack).flatMap(([, , on]) =>
      on && all.some((one) => one.name === on.name) ? dependencyOf(on) : [],
    );
    if (move && isStopped(spec))
      draft.warnings.push({
        Service: name,
        Message: 'it stays stopped, so this release does not try its new image',
      });
    const next = move ? withImage(spec, `${move.group.tag}@${move.digest}`, []) : spec;
    return { name, spec: next, dependsOn, pull: false, variables: records.get(name) };
  });
  const awaited = new Set(
    services.flatMap(({ dependsOn }) => dependsOn.map(({ Service }) => Service)),
  );
  return {
    services: services.map((one) => ({ ...one, isBystander: !awaited.has(one.name) })),
    spared: [],
    prune: false,
  };
}

/** A deploy would start what a job needs. An update leaves it stopped, so the job would fail. */
export function stoppedErrors(view: StoreView, planned: Planned): readonly PlanNote[] {
  const stopped = new Set(
    planned.services.filter(({ spec }) => isStopped(spec)).map(({ name }) => name),
  );
  return jobsOf(view, planned).flatMap(({ name, dependsOn }) =>
    dependsOn
      .filter(({ Service }) => stopped.has(Service))
      .map(({ Service }) => ({
        Service: name,
        Message: `it needs ${Service}, which is stopped: first run "shoal compose -p ${planned.plan.Stack} start ${Service}"`,
      })),
  );
}

/** Says why a schedule may not release the plan. */
export function whyUnattended(view: StoreView, planned: Planned): string | undefined {
  const { plan, checkpoint } = planned;
  const [error] = plan.Errors;
  const [question] = plan.Questions;
  const [job] = jobsOf(view, planned);
  if (error) return [error.Service, error.Message].filter(Boolean).join(': ');
  if (question) return question.Text;
  const scope = checkpointScope(view, plan.Stack);
  if (scope.omitted.length > 0) return leftOutText(scope);
  const replaced = planned.services.filter(({ restarts }) => restarts).map(({ id }) => id);
  const atRisk = whyDataAtRisk(view, plan.Stack, replaced, job !== undefined);
  if (atRisk)
    return job ? `no checkpoint could undo all that ${job.name} changes: ${atRisk}` : atRisk;
  const [lacking] = planned.notSaved ?? [];
  if (lacking) return lacking;
  if (scope.volumes.length === 0) return job && `${job.name} would run without a checkpoint`;
  return checkpoint && plan.Checkpoint?.Expected !== false
    ? undefined
    : `no checkpoint can be taken: ${plan.Checkpoint?.Reason}`;
}

/** A schedule's checkpoint has the limits of an automatic one, so the copy before a job has none. Its release fails without it. */
export function withScheduledLimits(planned: Planned, { memory: { updates } }: StackRow): Planned {
  const checkpoint = planned.checkpoint && {
    ...planned.checkpoint,
    isDemanded: false,
    copyLimitMs: updates?.copyLimitMs || scheduledLimits.copyLimitMs,
    pauseLimitMs: Math.min(updates?.pauseLimitMs || Infinity, scheduledLimits.pauseLimitMs),
  };
  return { ...planned, checkpoint };
}

export function stagedUpdate(
  planned: Planned,
  stack: StackRow,
  options: ReleaseOptions,
  isScheduled = false,
): Staged {
  const names = planned.services
    .filter(({ action }) => action === 'update')
    .map(({ name }) => name);
  return {
    ...planned,
    release: { isUpdate: true, isScheduled, summary: `images of ${shortList(names)}` },
    origin: currentRelease(stack)?.origin,
    answers: options.Answers ?? [],
    timeoutMs: Math.ceil(1000 * (options.TimeoutSeconds ?? 0)),
    rollbackTo: 0,
    pathClasses: new Map(),
    pathStates: new Map(),
  };
}
