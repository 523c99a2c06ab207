// Applies the caller's role to a release at its submission. The leader later writes only what was checked here.
import type { ReleaseCaller } from '../../../proto/ports/stack-api.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import { asId } from '../../../common/pure/ids.ts';
import type { Release } from '../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import type { PlanNote } from '../../../proto/http/stacks.ts';
import { networkWithId } from '../../allocator/predefined-networks.ts';
import { partsOf } from '../../releases/stack.ts';
import type { StoreView } from '../../store/view.ts';
import { isRestorable, type ServicePlan } from './plan-service.ts';

/** Checks each new spec, each spec that a failure would restore, and each removal. Returns the refusals. */
export async function authorizePlan(
  view: StoreView,
  caller: ReleaseCaller,
  services: readonly ServicePlan[],
): Promise<readonly PlanNote[]> {
  const check = async (service: ServicePlan): Promise<PlanNote[]> => {
    const { name, action, spec, before } = service;
    try {
      if (action === 'remove') await caller.authorizeRemoval(before?.id ?? '');
      else if (action !== 'orphan') await caller.authorizeSpec(withoutNewNetworks(view, spec));
      if (before && isRestorable(service)) await caller.authorizeSpec(before.current.spec);
      return [];
    } catch (error) {
      if (!isShoalError(error, 'permissionDenied')) throw error;
      return [{ Service: name, Message: error.message }];
    }
  };
  return (await Promise.all(services.map(check))).flat();
}

/** Stopping a release rolls its services back. @throws ShoalError `permissionDenied` */
export async function authorizeStop(
  view: StoreView,
  caller: ReleaseCaller,
  release: Release,
): Promise<void> {
  const specs = partsOf(view, release).flatMap(({ spec, before }) =>
    [spec.service ?? [], before ?? []].flat(),
  );
  await Promise.all(specs.map((spec) => caller.authorizeSpec(withoutNewNetworks(view, spec))));
}

/** The server has checked the networks that a request creates. */
function withoutNewNetworks(view: StoreView, spec: ServiceSpec): ServiceSpec {
  const { task } = spec;
  const networks = task?.networks.filter(({ target }) => networkWithId(view, asId(target)));
  return { ...spec, task: task && networks && { ...task, networks } };
}
