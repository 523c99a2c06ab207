import type { ApiRole } from '../../../common/pure/access/api-roles.ts';
import { proxyKinds } from '../../../common/pure/stacks/proxy-marks.ts';
import type { Calendar } from '../../../common/pure/time/calendar.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import type { ServiceId } from '../../../common/pure/ids.ts';
import {
  MountType,
  LinkRole,
  newGroupLink,
  newGroupSettings,
  type ServiceSpec,
} from '../../../proto/gen/specs.ts';
import { previousRevision } from '../../specs/services/previous-revision.ts';
import { sharesOf } from '../../specs/services/shares.ts';
import { shortName, stackOf } from '../../stacks/rules/stack.ts';
import { hashesOf } from '../../volumes/rules/file-trees.ts';
import type { SecretCertificates } from '../../https/secret-certificate.ts';
import type { ServiceRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { serviceUpdateReason } from '../../reports/timeline/reasons.ts';
import { checkTransition } from '../../volumes/transition/check.ts';
import { newJobWarnings, refuseOneOff } from './job.ts';
import { checkRouteSecret } from '../routes/route-secret.ts';
import { secretReads } from '../secrets/secret.ts';
import { withBackups } from './backups.ts';
import { withBehaviours } from './behaviours.ts';
import { keptGuardNames } from '../../specs/routes/lost-guards.ts';
import { checkContainersKept } from './container-data.ts';
import { resolveFixedVips } from './fixed-vips.ts';
import { checkNoFork } from './forks.ts';
import { checkImageTrusted, isPushed, withPushedImage } from './image.ts';
import { dormantLabelsOf } from '../../specs/services/label-sets.ts';
import { dormantLabelWarning, withoutDormantLabels } from '../validate/dormant-labels.ts';
import { privatePortWarnings, serviceLabelWarnings, withHostOptions } from './labels.ts';
import { resolveNetworks } from './networks.ts';
import { keepingAddresses, portAddressWarnings } from './port-addresses.ts';
import { checkPortsFree, portClaims, publishesPorts } from './ports.ts';
import { withRollout } from './rollout.ts';
import { admitGuards } from './guards.ts';
import { checkLogins, guardRoute, withRoute } from './route.ts';
import { scalingWarnings, withScaling } from './scaling.ts';
import { shareWarnings, withShareAuthor, withShares } from './shares.ts';
import { withTrees, type TreeAdmission } from './trees.ts';
import { previousSpec, updateWrite } from './update.ts';
import { withVolumeSettings } from './volumes.ts';
import { createWrite, findService } from './service.ts';
import type { Change } from '../../proposer/submit.ts';
import { checkCron, cronWarnings } from '../validate/cron.ts';
import { checkDependencies, hasDependencies } from '../validate/dependencies.ts';
import { checkLabelLevels, checkLabels } from '../validate/labels.ts';
import { checkNewServiceLabels } from '../validate/new-labels.ts';
import { checkRunnable } from '../validate/runnable.ts';
import { checkServiceSpec } from '../validate/service-spec.ts';
import { checkServiceUpdate } from '../validate/service-update.ts';
import { volumeWarnings } from '../validate/volume-labels.ts';
import { pendingReplicaWarning, withDeclaredPolicy, type WriterAdmission } from './writers.ts';
import { isGranted, type StackScope } from '../../../common/pure/access/stack-scope.ts';
import { checkVolumesApart } from '../../access/scope/volumes.ts';
import { withStandbys } from './standby-labels.ts';
import { admitStandbys } from './standbys.ts';
import { withIsolation } from './isolation.ts';
import { forcedPinWarnings, unpinOps } from '../../images/rules/image-pin.ts';
import { keepingPortsClosed } from '../../specs/ports/private-ports.ts';

/** `version` is the spec version that the client read; only a spec change since then is a conflict. */
export type ServiceRequest =
  | { readonly kind: 'create'; readonly id: ServiceId; readonly spec: ServiceSpec }
  | {
      readonly kind: 'update';
      readonly ref: string;
      readonly version: number;
      readonly spec: ServiceSpec;
    }
  | { readonly kind: 'rollback'; readonly ref: string; readonly version: number }
  /** Gives the service a spec that was stored before, and creates it if there is none with that id. */
  | { readonly kind: 'restore'; readonly id: ServiceId; readonly spec: ServiceSpec };

export interface AdmissionParts extends TreeAdmission, WriterAdmission {
  readonly calendar: Calendar;
  readonly scope?: StackScope | undefined;
  /** For a plan: the spec's image will be pushed first. */
  readonly isImagePending?: boolean;
  /** For a plan: the project builds the spec's image. */
  readonly isBuilt?: boolean | undefined;
  /** For a release: the services whose hosts the spec may name, although it gets them only later. */
  readonly outgoingIds?: ReadonlySet<string>;
  /** For a release: the update applies the service's dormant labels. */
  readonly appliesDormant?: boolean;
  /** For a release: the spec whose labels are not new. */
  readonly labelledLike?: ServiceSpec | undefined;
  readonly secrets?: SecretCertificates | undefined;
}

/**
 * Runs every check of a create, update or rollback, and returns the change with the spec that it
 * would store. Its result is a list of warnings. Nothing is written until the caller submits the
 * change, so a plan calls this function alone.
 */
export function admitService(
  view: StoreView,
  request: ServiceRequest,
  parts: AdmissionParts,
): Change<readonly string[]> & { readonly spec: ServiceSpec } {
  const { id, row, given, known } = subjectOf(view, request, parts);
  const before = row?.current.spec;
  // A release checks all its services together.
  const isAlone = request.kind !== 'restore' && parts.declaresPolicy === undefined;
  const dataWarnings = isAlone ? admitData(view, id, given, row) : [];
  checkDependencies(view, given, before);
  const networks = resolveNetworks(view, given, before);
  const isBack = request.kind === 'rollback' || request.kind === 'restore';
  const authored = isBack
    ? keepingPortsClosed(view, networks.spec, before ?? networks.spec)
    : withShareAuthor(networks.spec, parts.role, before);
  const { spec, claims: vipClaims } = resolveFixedVips(view, id, authored);
  if (!isBack && parts.role === 'admin' && parts.isImagePending !== true)
    checkImageTrusted(view, request.spec, spec);
  if (!isBack) checkVolumesApart(view, spec, before);
  if (isAlone && !isBack) checkNoFork(view, spec);
  if (!isBack) checkNewServiceLabels(spec, parts.labelledLike ?? before);
  if (isAlone && row) checkContainersKept(view, row, spec, isBack);
  const write = row
    ? updateWrite(row, spec, isBack ? request.kind : undefined)
    : createWrite(view, id, spec);
  checkPortsFree(view, spec, id);
  if (isAlone && !isBack) checkLogins(view, spec, before);
  const specChange = { id, before, after: spec };
  const route = guardRoute(view, specChange, parts.outgoingIds);
  const unpins = isAlone && !isBack ? unpinOps(view, spec, before) : [];
  const target = request.kind === 'rollback' && row && previousRevision(row);
  const kept = target ? keptGuardNames(target.spec, spec) : [];
  const change = {
    reason: row && !isBack ? serviceUpdateReason(row, spec) : `service ${request.kind}`,
    reads: [...write.reads, ...networks.reads, ...secretReads(view, spec), ...route.reads],
    claims: [...write.claims, ...portClaims(view, specChange), ...route.claims, ...vipClaims],
    ops: [...write.ops, ...networks.ops, ...route.ops, ...unpins],
    result: [
      ...dataWarnings,
      ...(isAlone && !isBack && before ? forcedPinWarnings(view, spec, before) : []),
      ...(isAlone && !isBack ? admitGuards(view, spec, before) : []),
      ...serviceLabelWarnings(spec),
      ...(isAlone ? privatePortWarnings(spec) : []),
      ...(row ? [] : newJobWarnings(spec)),
      // A plan names them itself.
      ...(parts.declaresPolicy === undefined ? dormantLabelsOf(spec).map(dormantLabelWarning) : []),
      ...kept.map((guards) => `the rollback keeps ${guards}`),
      ...shareWarnings(view, spec),
      ...portAddressWarnings(view, spec),
      ...volumeWarnings(spec, pendingReplicaWarning(view, spec)),
      ...(request.kind === 'update' ? scalingWarnings(request.spec, spec, row) : []),
      ...(request.kind === 'restore' ? [] : admitStandbys(view, spec, before, parts)),
      ...cronWarnings(spec, parts.calendar),
    ],
    needsFreshView:
      isPushed(spec) ||
      hashesOf(spec).length > 0 ||
      publishesPorts(spec) ||
      spec.fixedVips.size > 0 ||
      spec.route !== undefined ||
      hasDependencies(spec) ||
      (row !== undefined && spec.volumes !== undefined),
  };
  // As in an automatic rollback, the retention that is stored with the volumes stays.
  if (request.kind === 'restore') return { ...change, spec };
  if (!isBack) checkRouteSecret(view, parts.secrets, spec, known ?? before);
  return { ...withBackups(view, change, { ...parts, serviceId: id, spec, before: row }), spec };
}

/** Finds the service and the spec that it is to get. A rollback restores a spec that was completed when it was stored. */
function subjectOf(
  view: StoreView,
  request: ServiceRequest,
  parts: AdmissionParts,
): {
  readonly id: ServiceId;
  readonly row?: ServiceRow | undefined;
  readonly given: ServiceSpec;
  /** The stored spec whose labels count as unchanged. */
  readonly known?: ServiceSpec;
} {
  if (request.kind === 'restore')
    return { id: request.id, row: view.service(request.id), given: request.spec };
  if (request.kind === 'create')
    return { id: request.id, given: completeSpec(view, request.spec, parts) };
  const row = findService(view, request.ref);
  refuseOneOff(row);
  if (row.current.version !== request.version)
    throw new ShoalError('outOfSequence', 'update out of sequence');
  if (request.kind === 'rollback') return { id: row.id, row, given: previousSpec(row) };
  const known = parts.appliesDormant ? withoutDormantLabels(row.current.spec) : row.current.spec;
  const base = { ...row, current: { ...row.current, spec: known } };
  return { id: row.id, row, known, given: completeSpec(view, request.spec, parts, base) };
}

/**
 * Validates a client's spec and adds what is derived from its image and labels. Nothing is merged
 * from the old spec, so the client must include registry credentials that should stay.
 */
function completeSpec(
  view: StoreView,
  spec: ServiceSpec,
  { calendar, role, scope, pendingTrees, declaresPolicy, isBuilt }: AdmissionParts,
  row?: ServiceRow,
): ServiceSpec {
  const current = row?.current.spec;
  checkServiceSpec(spec, current);
  if (current !== undefined) checkServiceUpdate(current, spec);
  checkRunnable(view, spec, current);
  checkLabels(spec, current);
  checkCron(spec, { calendar, nowMs: view.clusterMs, current });
  // Only a release knows the service's placement group.
  const group = declaresPolicy === undefined ? current?.group : spec.group;
  const given = withOperatorVolumes({ ...spec, group }, role, current);
  const shipping = withTrees(view, given, { role, pendingTrees }, current);
  // The plan of a release has chosen the addresses.
  const bound = declaresPolicy === undefined ? keepingAddresses(view, shipping, current) : shipping;
  const pinned = withPushedImage(view, withBehaviours(view, bound, current), { scope, isBuilt });
  const barred = withBarredProxies(pinned, scope, current);
  const routed = withRoute(view, withHostOptions(barred, current), current);
  const scaled = withScaling(
    withVolumeSettings(view, withShareLink(withShares(view, routed, current)), row),
    current,
  );
  const declared = withDeclaredPolicy(scaled, current, declaresPolicy);
  const whole = withRollout(view, withStandbys(view, withIsolation(view, declared), current), row);
  checkLabelLevels(view, spec, current);
  return whole;
}

/** Records the proxies that an image of a stack token's choice may not configure. The record stays for as long as the image does. */
function withBarredProxies(
  spec: ServiceSpec,
  scope: StackScope | undefined,
  current: ServiceSpec | undefined,
): ServiceSpec {
  const isSameImage = current?.task?.container?.image === spec.task?.container?.image;
  const kept = isSameImage ? current?.barredProxies : undefined;
  if (scope !== undefined)
    return {
      ...spec,
      barredProxies: (kept ?? proxyKinds).filter((kind) => !isGranted(scope, 'proxy', kind)),
    };
  // A release admits its planned specs again, without the token.
  return spec.barredProxies.length > 0 ? spec : { ...spec, barredProxies: kept ?? [] };
}

/** Passes a change of one service through the transition check. The Docker API cannot ask, so it returns warnings. @throws ShoalError `failedPrecondition` */
function admitData(
  view: StoreView,
  id: string,
  spec: ServiceSpec,
  before: ServiceRow | undefined,
): readonly string[] {
  const stack = stackOf(spec);
  const action = before ? 'update' : 'create';
  const change = {
    id,
    name: shortName(stack, spec),
    action,
    before,
    spec,
    restarts: true,
  } as const;
  const findings = checkTransition({ kind: 'update', view, stack, services: [change] });
  const refusal = findings.find(({ effect }) => effect === 'refuse');
  if (refusal !== undefined) throw new ShoalError('failedPrecondition', refusal.text);
  return findings.filter(({ hidesData }) => hidesData).map(({ text }) => text);
}

/**
 * Records the volumes that an operator's spec mounts. An admin's update keeps the record of each mount that stays without a driver or
 * options, so that scaling or restarting the service does not give the operator's container a host path.
 */
function withOperatorVolumes(
  spec: ServiceSpec,
  role: ApiRole | undefined,
  current: ServiceSpec | undefined,
): ServiceSpec {
  const operatorVolumes = (spec.task?.container?.mounts ?? [])
    .filter(({ type, source }) => type === MountType.volume && source !== '')
    .filter(({ volumeDriver }) => volumeDriver === '' || volumeDriver === 'local')
    .filter(({ volumeDriverOptions }) => volumeDriverOptions.size === 0)
    .map(({ source }) => source)
    .filter(
      (source) =>
        role === 'operator' || [spec, current].some((one) => one?.operatorVolumes.includes(source)),
    );
  return { ...spec, operatorVolumes };
}

/** Makes a service that shares another's container a placement group, if only of one, so that it follows a target outside its project. */
function withShareLink(spec: ServiceSpec): ServiceSpec {
  const isGlobal = spec.mode?.mode?.kind.startsWith('global') === true;
  const follows = sharesOf(spec).length > 0 && !isGlobal;
  if (!follows && spec.group === undefined) return spec;
  const own = newGroupLink({ key: `=${spec.name}`, role: LinkRole.linkRequired });
  const others = spec.group?.links.filter(({ key }) => !key.startsWith('=')) ?? [];
  const links = follows ? [...others, own] : others;
  return {
    ...spec,
    group: links.length > 0 ? newGroupSettings({ ...spec.group, links }) : undefined,
  };
}
