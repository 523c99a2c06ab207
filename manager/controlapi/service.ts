import { ShoalError } from '../../common/pure/errors.ts';
import { asId } from '../../common/pure/ids.ts';
import type { ServiceId } from '../../common/pure/ids.ts';
import type { Filters } from '../../common/ports/cluster-api.ts';
import { Facet, newService, Table } from '../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../proto/gen/specs.ts';
import { localMountsOf } from '../homes/mounts.ts';
import { reasonWith } from '../plan/timeline/reasons.ts';
import { hasFeature } from '../store/levels.ts';
import { createOp, deleteOp, giveBack, readOf, take, type FacetKey } from '../store/ops.ts';
import type { ServiceRow } from '../store/rows.ts';
import type { StoreView } from '../store/view.ts';
import { anyOf, checkFilters, labelsMatch } from './filters.ts';
import { jobAfterDeploy } from './job.ts';
import { lookUp } from './lookup.ts';
import { withHostOptions } from './service-labels.ts';
import { resolveNetworks } from './service-networks.ts';
import { secretReads } from './secret.ts';
import { checkPortsFree, portClaims, publishesPorts } from './service-ports.ts';
import { guardRoute, withRoute } from './service-route.ts';
import { withVolumeSettings } from './service-volumes.ts';
import type { Change } from './submit.ts';
import { checkDependencies, hasDependencies } from './validate/dependencies.ts';
import { checkRunnable } from './validate/runnable.ts';
import { checkServiceSpec } from './validate/service-spec.ts';
import { isPushed, withPushedImage } from './service-image.ts';
import { checkLabels } from './validate/labels.ts';

/** Claim space for service names, which are unique ignoring case. */
const nameSpace = 'service-name';

export function serviceNamed(view: StoreView, name: string): ServiceRow | undefined {
  const id = view.claimOwner(nameSpace, name.toLowerCase());
  return id === undefined ? undefined : view.service(asId<'service'>(id));
}

/**
 * Finds a service by id, name or id prefix.
 *
 * @throws ShoalError `notFound`, `ambiguous`
 */
export function findService(view: StoreView, ref: string): ServiceRow {
  return lookUp(
    {
      kind: 'service',
      byId: (id) => view.service(asId<'service'>(id)),
      byName: (name) => {
        const row = serviceNamed(view, name);
        return row === undefined ? [] : [row];
      },
      all: () => view.services(),
      idOf: (row) => row.id,
    },
    ref,
  );
}

export function createServiceChange(
  view: StoreView,
  id: ServiceId,
  given: ServiceSpec,
): Change<string> {
  checkServiceSpec(given);
  checkRunnable(view, given);
  checkDependencies(view, given);
  checkLabels(given, { level: view.level });
  const { spec, reads: networkReads } = resolveNetworks(
    view,
    withVolumeSettings(view, withRoute(view, withHostOptions(withPushedImage(view, given)))),
  );
  const taken = serviceNamed(view, spec.name);
  if (taken !== undefined) {
    throw new ShoalError('nameConflict', 'service name is taken', {
      fields: { kind: 'service', name: spec.name, id: taken.id },
    });
  }
  checkPortsFree(view, spec, id);
  const change = { id, before: undefined, after: spec };
  const route = guardRoute(view, change);
  return {
    reason: 'service create',
    reads: [...networkReads, ...secretReads(view, spec), ...route.reads],
    claims: [
      take(nameSpace, spec.name.toLowerCase(), id),
      ...portClaims(view, change),
      ...route.claims,
    ],
    ops: [
      createOp({ kind: 'service', value: newService({ id, spec, job: jobAfterDeploy(spec) }) }),
      ...route.ops,
    ],
    result: id,
    needsFreshView:
      isPushed(spec) ||
      (!hasFeature(view, 'volumes') && localMountsOf(spec).length > 0) ||
      publishesPorts(spec) ||
      spec.route !== undefined ||
      hasDependencies(spec),
  };
}

/**
 * Builds the change that removes a service and releases its claims. It requires the spec and
 * endpoint to be unchanged; otherwise ports and addresses claimed concurrently would leak.
 */
export function removeServiceChange(view: StoreView, ref: string): Change<void> {
  const row = findService(view, ref);
  const { id, current, networkVersion } = row;
  const isCalledSo = ref === id || ref.toLowerCase() === current.spec.name.toLowerCase();
  const facetOf = (facet: Facet): FacetKey => ({ table: Table.services, key: id, facet });
  return {
    reason: reasonWith('service remove', current.spec.name),
    reads: [
      readOf(facetOf(Facet.spec), current.version),
      readOf(facetOf(Facet.network), networkVersion),
    ],
    claims: view.claimsOf(id).map(({ space, key }) => giveBack(space, key, id)),
    ops: [deleteOp(Table.services, id)],
    result: undefined,
    // A stale view may treat `ref` as an id prefix when it is the name of a newer service.
    needsFreshView: !isCalledSo,
  };
}

const serviceFilters = ['id', 'name', 'label', 'mode', 'runtime'] as const;

export function filterServices(view: StoreView, filters: Filters): ServiceRow[] {
  checkFilters(filters, serviceFilters);
  return view
    .services()
    .filter(
      ({ id, current: { spec } }) =>
        anyOf(filters, 'id', (value) => id.startsWith(value)) &&
        anyOf(filters, 'name', (value) => spec.name.startsWith(value)) &&
        anyOf(filters, 'mode', (value) => value === modeName(spec)) &&
        anyOf(filters, 'runtime', (value) => value === (spec.task?.runtime || 'container')) &&
        labelsMatch(filters, 'label', spec.labels),
    );
}

function modeName(spec: ServiceSpec): string {
  switch (spec.mode?.mode?.kind) {
    case 'global':
      return 'global';
    case 'replicatedJob':
      return 'replicated-job';
    case 'globalJob':
      return 'global-job';
    case 'replicated':
    case undefined:
      return 'replicated';
  }
}
