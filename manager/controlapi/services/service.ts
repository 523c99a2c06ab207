import { ShoalError } from '../../../common/pure/errors.ts';
import { asId, type ServiceId } from '../../../common/pure/ids.ts';
import type { Filters } from '../../../proto/ports/cluster-api.ts';
import { Facet, newService, Table } from '../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import { createOp, deleteOp, giveBack, readOf, take, type FacetKey } from '../../store/ops.ts';
import type { ServiceRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { anyOf, checkFilters, labelsMatch } from '../filters.ts';
import { jobAfterDeploy } from './job.ts';
import { lookUp } from '../lookup.ts';
import type { Change } from '../../proposer/submit.ts';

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
    },
    ref,
  );
}

/** The part of a change that stores a service's spec. */
export type SpecWrite = Pick<Change<void>, 'reads' | 'claims' | 'ops'>;

/** Creates a service and claims its name. @throws ShoalError `nameConflict` */
export function createWrite(view: StoreView, id: ServiceId, spec: ServiceSpec): SpecWrite {
  const taken = serviceNamed(view, spec.name);
  if (taken !== undefined) {
    throw new ShoalError('nameConflict', 'service name is taken', {
      fields: { kind: 'service', name: spec.name, id: taken.id },
    });
  }
  return {
    reads: [],
    claims: [take(nameSpace, spec.name.toLowerCase(), id)],
    ops: [
      createOp({ kind: 'service', value: newService({ id, spec, job: jobAfterDeploy(spec) }) }),
    ],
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

/** The mode as Docker's filters spell it, such as `replicated-job`. */
export function modeName({ mode }: ServiceSpec): string {
  return (mode?.mode?.kind ?? 'replicated').replace('Job', '-job');
}
