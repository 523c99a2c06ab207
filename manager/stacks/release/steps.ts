// The change sets with which a release writes and restores one service.
import { isApiRole } from '../../../common/pure/access/api-roles.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { asId } from '../../../common/pure/ids.ts';
import { invariant } from '../../../common/pure/invariant.ts';
import { reasonAs } from '../../../common/pure/cluster/reason-formats.ts';
import type { Op } from '../../../proto/gen/changeset.ts';
import { newServiceJob, PartAction, StepState } from '../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { putJob, withRunsReplaced } from '../../orchestrator/job/runs.ts';
import { isStopped } from '../../store/replicas.ts';
import {
  partsOf,
  predecessorsOf,
  putStep,
  readReleases,
  readStep,
  serviceOfPart,
  putReleases,
} from '../rules/stack.ts';
import { isScheduled } from '../../specs/services/cron-labels.ts';
import { placeholderId, type Draft } from '../../store/decider.ts';
import { createOp } from '../../store/ops.ts';
import type { ServiceRow } from '../../store/rows.ts';
import type { PartRow, StackRow } from '../../store/tables/stacks.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import { isSameSpec, isStopLabel } from '../../store/earlier-spec.ts';
import { dormantLabelsOf } from '../../specs/services/label-sets.ts';
import { admitService, type AdmissionParts } from '../../controlapi/services/admission.ts';
import { removeServiceChange } from '../../controlapi/services/service.ts';
import { withTried } from '../../images/updates/rules/checks.ts';
import { loginsInUse, withHeldGuards, withNewGuards } from './rules/guards.ts';
import { returnOps } from '../rollback/rules/returnable.ts';
import { outgoingIds } from './route-handover.ts';
import { portsOf } from '../../specs/ports/port-addresses.ts';
import { keepingPortsClosed } from '../../specs/ports/private-ports.ts';
import type { Moment } from './rules/extensions.ts';

/** A release in progress, as the decider sees it. */
export interface Scope extends Moment {
  readonly checks: Omit<AdmissionParts, 'role'>;
}

/** The next step that gives a part's service its new spec. @throws ShoalError if that is not admitted */
export function forwardStep(scope: Scope, part: PartRow): Draft {
  const { view, release } = scope;
  const { action, service, serviceId } = part.spec;
  if (service === undefined) throw new ShoalError('corrupt', 'the release has no spec for it');
  const spec = withHeldGuards(view, release, part, service);
  for (const old of predecessorsOf(partsOf(view, release), part)) {
    const leaving = old.step === undefined ? serviceOfPart(view, old) : undefined;
    if (leaving === undefined || old.before === undefined) continue;
    const removal = removeServiceChange(view, untouched(scope, leaving, old.before).id);
    return stepOf(scope, old, removal, StepState.stepRemoved);
  }
  const row = serviceOfPart(view, part);
  const isNew = part.before === undefined || part.step?.state === StepState.stepRemoved;
  const present = isNew ? undefined : untouched(scope, row, part.before);
  if (present !== undefined && action === PartAction.partReplace)
    return stepOf(scope, part, removeServiceChange(view, present.id), StepState.stepRemoved);
  const request = present
    ? ({ kind: 'update', ref: present.id, version: present.current.version, spec } as const)
    : ({ kind: 'create', id: asId<'service'>(serviceId), spec } as const);
  const declaresPolicy = spec.volumes?.isDeclared === true;
  const change = admitService(view, request, {
    ...admissionOf(scope),
    declaresPolicy,
    labelledLike: spec,
    // The plan's spec shows whether it has applied them.
    appliesDormant: dormantLabelsOf(spec).length === 0,
    outgoingIds: outgoingIds(view, release),
  });
  const ops = release.rollbackTo === 0 ? change.ops : withoutRun(change.ops, spec, present);
  const reason = reasonWith(`service ${request.kind}`, reasonAs('byRelease', release.number));
  const all = [...ops, ...endHold(scope.stack, serviceId), ...returnOps(scope, part)];
  const draft = withTried(view, scope.stack, [part], { ...change, reason, ops: all });
  return stepOf(scope, part, draft, StepState.stepWritten);
}

/** With its new spec, a service may run on the data that a rollback has brought back. */
function endHold(stack: StackRow, serviceId: string): readonly Op[] {
  const { hold } = stack.releases;
  if (hold === undefined) return [];
  const serviceIds = hold.serviceIds.filter((id) => id !== serviceId);
  return [putReleases(stack, { hold: { ...hold, serviceIds } })];
}

/** The plan and the caller's rights were checked against `before`. Only a change of the replicas, and the release's own guards, do not outdate them. */
function untouched(
  { view, release }: Scope,
  row: ServiceRow | undefined,
  before: ServiceSpec,
): ServiceRow {
  if (row === undefined) throw new ShoalError('conflict', 'it was removed during the release');
  const guarded = (spec: ServiceSpec): ServiceSpec =>
    withNewGuards(view, release, spec, { isReady: () => true });
  if (isSameSpec(guarded({ ...row.current.spec, mode: before.mode }), guarded(before))) return row;
  const isStop = isStopped(row.current.spec) && !isStopped(before);
  const change = isStop ? 'stopped by a command' : 'updated by someone else';
  throw new ShoalError('conflict', `it was ${change} during the release`);
}

/** The next step that gives a part's service its old spec again, with the release's guards. @throws ShoalError if that is not admitted */
export function restoringStep(scope: Scope, part: PartRow): Draft {
  const { view, release } = scope;
  const { before } = part;
  invariant(before !== undefined, 'only a service that existed is restored');
  const isRemoved = part.step?.state === StepState.stepRemoved;
  const row = isRemoved ? undefined : serviceOfPart(view, part);
  if (row === undefined && !isRemoved)
    throw new ShoalError('conflict', 'it was removed during the release');
  if (row !== undefined && part.spec.action === PartAction.partReplace)
    return stepOf(scope, part, removeServiceChange(view, row.id), StepState.stepRemoved);
  const id = row?.id ?? asId<'service'>(placeholderId(0));
  const isReady = loginsInUse(view, scope.stack.id);
  const guarded = withNewGuards(view, release, before, { isReady });
  const spec = row
    ? keepingStop(guarded, row.current.spec)
    : keepingSuccessorsPorts(scope, guarded);
  const change = admitService(view, { kind: 'restore', id, spec }, admissionOf(scope));
  const reason = reasonWith(
    row ? 'service rollback' : 'service create',
    reasonAs('byFailedRelease', release.number),
  );
  const ops = withoutRun(change.ops, before, row);
  return stepOf(scope, part, { ...change, reason, ops }, StepState.stepRestored);
}

/** A service that was renamed or replaced returns with its private ports as closed as its successor had them. */
function keepingSuccessorsPorts({ view, release }: Scope, old: ServiceSpec): ServiceSpec {
  const numbers = portsOf(old).flatMap(({ publishedPort }) => publishedPort || []);
  const successor = partsOf(view, release)
    .flatMap(({ spec }) => spec.service ?? [])
    .find((one) => portsOf(one).some(({ publishedPort }) => numbers.includes(publishedPort)));
  return keepingPortsClosed(view, old, successor ?? old);
}

/** A service that the user has stopped during the release stays stopped. */
function keepingStop(before: ServiceSpec, { labels }: ServiceSpec): ServiceSpec {
  const marks = [...labels].filter(isStopLabel);
  return { ...before, labels: new Map([...before.labels, ...marks]) };
}

/** Removes a service that the release has added. */
export function undoingStep(scope: Scope, part: PartRow): Draft {
  const row = serviceOfPart(scope.view, part);
  const change =
    row?.id === part.spec.serviceId ? removeServiceChange(scope.view, row.id) : noChange;
  return stepOf(scope, part, change, StepState.stepRestored);
}

/** Records that a service cannot be restored. */
export function givingUpStep(scope: Scope, part: PartRow, error: string): Draft {
  const step = stepOf(scope, part, noChange, StepState.stepRestored);
  return { ...step, ops: [putStep(part, StepState.stepRestored, error)] };
}

export const noChange: Draft = { reason: 'release staging', reads: [], claims: [], ops: [] };

function admissionOf({ checks, release: { role } }: Scope): AdmissionParts {
  return { ...checks, role: isApiRole(role) ? role : undefined };
}

/** The step is stored with its change, so a new leader neither repeats nor skips it. */
function stepOf({ stack }: Scope, part: PartRow, change: Draft, state: StepState): Draft {
  return {
    reason: change.reason,
    reads: [...change.reads, readReleases(stack), readStep(part)],
    claims: change.claims,
    ops: [...change.ops, putStep(part, state)],
  };
}

/** Rewrites the operations of an admission so that they start no run of a job, and stop the active ones. */
function withoutRun(
  ops: readonly Op[],
  spec: ServiceSpec,
  row: ServiceRow | undefined,
): readonly Op[] {
  if (isScheduled(spec)) return ops;
  return ops.map((whole) => {
    const { op } = whole;
    if (op?.kind === 'put' && op.value.value?.kind === 'serviceJob' && row?.job !== undefined)
      return putJob(row, { ...withRunsReplaced(row.job), nextRunAtMs: 0 });
    const object = op?.kind === 'create' ? op.value.object : undefined;
    if (object?.kind !== 'service' || object.value.job === undefined) return whole;
    return createOp({ kind: 'service', value: { ...object.value, job: newServiceJob() } });
  });
}
