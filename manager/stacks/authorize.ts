// Applies the caller's role to a release at its submission. The leader later writes only what was checked here.
import type { Project, ProjectService, ReleaseAuthor } from '../../proto/ports/stack-api.ts';
import { isShoalError } from '../../common/pure/errors.ts';
import type { Release } from '../../proto/gen/objects.ts';
import {
  type ServiceSpec,
  MountType,
  newContainerSpec,
  newMount,
  newServiceSpec,
  newTaskSpec,
} from '../../proto/gen/specs.ts';
import type { PlanNote } from '../../proto/http/stacks.ts';
import { partsOf } from './rules/stack.ts';
import type { StoreView } from '../store/view.ts';
import { isRestorable, type ServicePlan } from './plan/service.ts';
import { stackNamespaceLabel } from '../../proto/http/release-request.ts';
import { networkOf } from '../access/stack-tokens/references.ts';

/** Checks each new spec, each spec that a failure would restore, and each removal. Returns the refusals. */
export async function authorizePlan(
  view: StoreView,
  caller: ReleaseAuthor,
  services: readonly ServicePlan[],
): Promise<readonly PlanNote[]> {
  const check = async (service: ServicePlan): Promise<PlanNote[]> => {
    const { name, action, spec, before } = service;
    if (action === 'orphan') return [];
    const next = await denialsOf(
      action === 'remove'
        ? caller.authorizeRemoval(before?.id ?? '')
        : caller.authorizeSpec(withoutNewNetworks(view, spec)),
    );
    const old =
      before && isRestorable(service)
        ? await denialsOf(caller.authorizeSpec(before.current.spec))
        : [];
    const running = old
      .filter((line) => !next.includes(line))
      .map((line) => `${line} (it runs with that now)`);
    return [...next, ...running].map((Message) => ({ Service: name, Message }));
  };
  return (await Promise.all(services.map(check))).flat();
}

/** Checks the specs of a request that no plan has admitted, so that one run shows all refusals. */
export async function authorizeUnplanned(
  view: StoreView,
  caller: ReleaseAuthor,
  stack: string,
  services: Project['services'],
): Promise<readonly PlanNote[]> {
  const check = async ({ name, spec }: ProjectService): Promise<PlanNote[]> => {
    const labels = new Map(spec.labels).set(stackNamespaceLabel, stack);
    const lines = await denialsOf(
      caller.authorizeSpec(withoutNewNetworks(view, { ...spec, labels })),
    );
    return lines.map((Message) => ({ Service: name, Message }));
  };
  return (await Promise.all(services.map(check))).flat();
}

/** A caller may copy the volumes that it could mount. */
export async function authorizeCopy(caller: ReleaseAuthor, names: string[]): Promise<PlanNote[]> {
  const mounts = names.map((source) => newMount({ type: MountType.volume, source }));
  const task = newTaskSpec({ container: newContainerSpec({ mounts }) });
  const lines = names[0] ? await denialsOf(caller.authorizeSpec(newServiceSpec({ task }))) : [];
  return lines.map((line) => ({ Message: `--data-from: ${line}` }));
}

async function denialsOf(check: Promise<unknown>): Promise<readonly string[]> {
  try {
    await check;
    return [];
  } catch (error) {
    if (!isShoalError(error, 'permissionDenied')) throw error;
    return error.message.split('\n');
  }
}

/** Stopping a release rolls its services back. @throws ShoalError `permissionDenied` */
export async function authorizeStop(
  view: StoreView,
  caller: ReleaseAuthor,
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
  const networks = task?.networks.filter(({ target }) => networkOf(view, target));
  return { ...spec, task: task && networks && { ...task, networks } };
}
