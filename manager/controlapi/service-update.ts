import { equalBytes } from '../../common/pure/bytes.ts';
import { ShoalError } from '../../common/pure/errors.ts';
import type { Op } from '../../proto/gen/changeset.ts';
import { Facet, Table } from '../../proto/gen/objects.ts';
import { encodeServiceSpec, newHttpRoute, newServiceSpec } from '../../proto/gen/specs.ts';
import type { ServiceSpec } from '../../proto/gen/specs.ts';
import { isInProgress } from '../orchestrator/slot/update-state.ts';
import { requestedRollback, silentStatus } from '../orchestrator/update/update-status.ts';
import { deleteFacetOp, putOp, readOf } from '../store/ops.ts';
import type { ServiceRow, SpecRevisionRow } from '../store/rows.ts';
import type { StoreView } from '../store/view.ts';
import { secretReads } from './secret.ts';
import { checkRunsAtHome, withVolumeSettings } from './service-volumes.ts';
import { findService } from './service.ts';
import { dormantLabelWarnings, serviceLabelWarnings, withHostOptions } from './service-labels.ts';
import { resolveNetworks } from './service-networks.ts';
import { checkPortsFree, portClaims, publishesPorts } from './service-ports.ts';
import { guardRoute, withRoute } from './service-route.ts';
import type { Change } from './submit.ts';
import { checkDependencies, hasDependencies } from './validate/dependencies.ts';
import { checkRunnable } from './validate/runnable.ts';
import { checkServiceSpec } from './validate/service-spec.ts';
import { checkServiceUpdate } from './validate/service-update.ts';
import { putJob, readJob } from '../orchestrator/job/runs.ts';
import { jobAfterDeploy } from './job.ts';
import { isPushed, withPushedImage } from './service-image.ts';
import { checkLabels } from './validate/labels.ts';
import { volumeWarnings } from './validate/volume-labels.ts';

/** A service update request: a new spec, or a rollback to the previous one. */
export type ServiceUpdate =
  | { readonly kind: 'spec'; readonly spec: ServiceSpec }
  | { readonly kind: 'rollback' };

/**
 * Builds the change for a service update or rollback. Its result is a list of warnings for the
 * user.
 *
 * `version` is the spec version that the client read; only a spec change since then is a conflict.
 * A new spec resets the update status, which resumes a paused update. A spec that does not affect
 * the tasks leaves a running update alone.
 */
export function updateServiceChange(
  view: StoreView,
  ref: string,
  version: number,
  update: ServiceUpdate,
): Change<readonly string[]> {
  const row = findService(view, ref);
  if (row.current.version !== version)
    throw new ShoalError('outOfSequence', 'update out of sequence');
  const given = update.kind === 'rollback' ? previousSpec(row) : newSpec(view, row, update.spec);
  checkRunsAtHome(view, row, given);
  checkDependencies(view, given, row.current.spec);
  const networks = resolveNetworks(view, given, row.current.spec);
  const wanted = networks.spec;
  checkPortsFree(view, wanted, row.id);
  const change = { id: row.id, before: row.current.spec, after: wanted };
  const route = guardRoute(view, change);
  const facet = { table: Table.services, key: row.id, facet: Facet.spec };
  return {
    reason: update.kind === 'rollback' ? 'service rollback' : 'service update',
    reads: [
      readOf(facet, version),
      readOf(lifecycleOf(row), row.lifecycleVersion),
      ...readJob(row),
      ...networks.reads,
      ...secretReads(view, wanted),
      ...route.reads,
    ],
    claims: [...portClaims(view, change), ...route.claims],
    ops: [
      putOp(facet, { kind: 'serviceSpec', value: wanted }),
      ...(update.kind === 'rollback' && row.job === undefined
        ? [rollbackOp(row)]
        : statusOps(row, wanted)),
      ...networks.ops,
      ...route.ops,
    ],
    result: [
      ...serviceLabelWarnings(wanted),
      ...dormantLabelWarnings(wanted),
      ...volumeWarnings(wanted),
    ],
    needsFreshView:
      isPushed(wanted) ||
      publishesPorts(wanted) ||
      wanted.route !== undefined ||
      wanted.volumes !== undefined ||
      hasDependencies(wanted),
  };
}

/**
 * Returns the revision that a rollback restores. A revision that failed and was rolled back is not
 * eligible.
 */
export function previousRevision({ previous, lifecycle }: ServiceRow): SpecRevisionRow | undefined {
  const failedVersion = lifecycle?.failedVersion ?? 0;
  return previous?.version === failedVersion ? undefined : previous;
}

function previousSpec(row: ServiceRow): ServiceSpec {
  const previous = previousRevision(row);
  if (previous !== undefined) return previous.spec;
  throw new ShoalError('failedPrecondition', 'service does not have a previous spec', {
    fields: { service: row.id },
  });
}

/**
 * Validates a replacement spec. Nothing is merged from the old one, so the caller must include
 * registry credentials that should stay.
 */
function newSpec(view: StoreView, row: ServiceRow, spec: ServiceSpec): ServiceSpec {
  checkServiceSpec(spec, row.current.spec);
  checkLabels(spec, { level: view.level, current: row.current.spec });
  checkServiceUpdate(row.current.spec, spec);
  checkRunnable(view, spec, row.current.spec);
  const pinned = withPushedImage(view, spec);
  const routed = withRoute(view, withHostOptions(pinned, row.current.spec), row.current.spec);
  return withVolumeSettings(view, routed, row);
}

function lifecycleOf(row: ServiceRow): {
  readonly table: Table;
  readonly key: string;
  readonly facet: Facet;
} {
  return { table: Table.services, key: row.id, facet: Facet.lifecycle };
}

function rollbackOp(row: ServiceRow): Op {
  return putOp(lifecycleOf(row), { kind: 'serviceLifecycle', value: requestedRollback(row) });
}

/**
 * Returns the operations that clear or hide the last update's status when the service gets the spec
 * `wanted`.
 */
export function statusOps(row: ServiceRow, wanted: ServiceSpec): readonly Op[] {
  const job = jobAfterDeploy(wanted, row);
  if (job !== undefined) return [putJob(row, job)];
  if (row.lifecycle === undefined) return [];
  const isSameWork = equalBytes(workOf(row.current.spec), workOf(wanted));
  if (isSameWork && isInProgress(row.lifecycle)) return [];
  if (!isSameWork || row.lifecycle.completedAtMs === 0) return [deleteFacetOp(lifecycleOf(row))];
  return [putOp(lifecycleOf(row), { kind: 'serviceLifecycle', value: silentStatus(row) })];
}

/** Encodes the parts of a service spec that affect its tasks. */
function workOf({ task, endpoint, route }: ServiceSpec): Uint8Array {
  const routePort = route && newHttpRoute({ port: route.port });
  return encodeServiceSpec(newServiceSpec({ task, endpoint, route: routePort }));
}
