// The services whose namespaces or volumes a container shares.
import { isTargetOf } from '../../../common/pure/docker/share-targets.ts';
import { Table } from '../../../proto/gen/objects.ts';
import type { ServiceSpec, Share } from '../../../proto/gen/specs.ts';
import { nameKey } from '../../store/buckets.ts';
import { sharesKey } from '../../store/tables/services.ts';
import type { ServiceRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';

/** The shares that name a service or a container. */
export function sharesOf({ task }: ServiceSpec): readonly Share[] {
  return task?.container?.shares.filter(({ mode }) => mode === '') ?? [];
}

/** The existing services with which a task of `spec` must share a node. They may belong to another stack. */
export function sharedServices(
  view: StoreView,
  spec: ServiceSpec,
): readonly { readonly service: ServiceRow; readonly share: Share }[] {
  return sharesOf(spec).flatMap((share) => {
    const rows =
      share.service === '' ? view.services() : view.rowsBy(Table.services, nameKey(share.service));
    const service = rows.find(
      ({ current }) => !current.spec.oneOff && isTargetOf(share, current.spec),
    );
    return service === undefined ? [] : { service, share };
  });
}

/** The ids of the services whose namespaces `spec` joins. The node restarts its container after each start of theirs. */
export function joinedServiceIds(view: StoreView, spec: ServiceSpec): readonly string[] {
  return sharedServices(view, spec).flatMap(({ service, share }) =>
    share.kind === 'volumes' ? [] : service.id,
  );
}

/** The services that share something of another service or of a container. */
export function sharingServices(view: StoreView): readonly ServiceRow[] {
  return view.rowsBy(Table.services, sharesKey);
}
