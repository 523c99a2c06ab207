import { equalBytes } from '../../../common/pure/text/bytes.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import type { Op } from '../../../proto/gen/changeset.ts';
import { Facet, Table } from '../../../proto/gen/objects.ts';
import { encodeServiceSpec, newHttpRoute, newServiceSpec } from '../../../proto/gen/specs.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { isInProgress } from '../../orchestrator/slot/update-state.ts';
import { requestedRollback, silentStatus } from '../../orchestrator/update/update-status.ts';
import { withOwnGuards } from '../../specs/routes/kept-guards.ts';
import { previousRevision } from '../../specs/services/previous-revision.ts';
import { isSameUnforced } from '../../store/earlier-spec.ts';
import { deleteFacetOp, putOp, readOf, type FacetKey } from '../../store/ops.ts';
import type { ServiceRow } from '../../store/rows.ts';
import { putJob, readJob } from '../../orchestrator/job/runs.ts';
import { jobAfterDeploy } from './job.ts';
import type { SpecWrite } from './service.ts';
import { routePorts } from '../../specs/tasks/same-container.ts';

/**
 * Replaces a service's spec. A new spec resets the update status, which resumes a paused update. A
 * spec that does not affect the tasks leaves a running update alone.
 */
export function updateWrite(
  row: ServiceRow,
  spec: ServiceSpec,
  back?: 'rollback' | 'restore',
): SpecWrite {
  const facet = { table: Table.services, key: row.id, facet: Facet.spec };
  return {
    reads: [
      readOf(facet, row.current.version),
      readOf(lifecycleOf(row), row.lifecycleVersion),
      ...readJob(row),
    ],
    claims: [],
    ops: [
      putOp(facet, { kind: 'serviceSpec', value: spec }),
      ...(back && row.job === undefined
        ? [rollbackOp(row, back === 'restore')]
        : statusOps(row, spec)),
    ],
  };
}

export function previousSpec(row: ServiceRow): ServiceSpec {
  const previous = previousRevision(row);
  if (previous !== undefined) return withOwnGuards(previous.spec, row.current.spec);
  throw new ShoalError('failedPrecondition', 'service does not have a previous spec', {
    fields: { service: row.id },
  });
}

function lifecycleOf(row: ServiceRow): FacetKey {
  return { table: Table.services, key: row.id, facet: Facet.lifecycle };
}

/** The rollback of a failed release continues its count of requests. */
function rollbackOp(row: ServiceRow, keepsCount: boolean): Op {
  const traffic = keepsCount ? row.lifecycle?.traffic : undefined;
  return putOp(lifecycleOf(row), {
    kind: 'serviceLifecycle',
    value: { ...requestedRollback(row), traffic },
  });
}

/**
 * Returns the operations that clear or hide the last update's status when the service gets the spec
 * `wanted`. A forced retry of an unfinished update keeps the version that a rollback restores.
 */
export function statusOps(row: ServiceRow, wanted: ServiceSpec): readonly Op[] {
  const job = jobAfterDeploy(wanted, row);
  if (job !== undefined) return [putJob(row, job)];
  if (row.lifecycle === undefined) return [];
  const isSameWork = equalBytes(workOf(row.current.spec), workOf(wanted));
  if (isSameWork && isInProgress(row.lifecycle)) return [];
  const { completedAtMs, rollbackVersion } = row.lifecycle;
  const isRetry = !isSameWork && completedAtMs === 0 && isSameUnforced(row.current.spec, wanted);
  if (!isRetry && (!isSameWork || completedAtMs === 0)) return [deleteFacetOp(lifecycleOf(row))];
  const value = { ...silentStatus(row), ...(isRetry && { rollbackVersion }) };
  return [putOp(lifecycleOf(row), { kind: 'serviceLifecycle', value })];
}

/** Encodes the parts of a service spec that affect its tasks. */
function workOf(spec: ServiceSpec): Uint8Array {
  const { task, endpoint } = spec;
  const moreRoutes = routePorts(spec).map((port) => newHttpRoute({ port }));
  return encodeServiceSpec(newServiceSpec({ task, endpoint, moreRoutes }));
}
