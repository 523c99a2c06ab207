// What a node needs to know about tasks that share a namespace or volumes.
import { containerPathOf } from '../../../common/pure/image-volumes.ts';
import { isTargetOf } from '../../../common/pure/share-targets.ts';
import type { Assignment } from '../../../proto/gen/dispatcher.ts';
import { MountType, type ServiceSpec, type Share } from '../../../proto/gen/specs.ts';
import { activeRelease, partsOf } from '../../releases/stack.ts';
import { deployedStack } from '../../specs/deployed.ts';
import { isOpenToOperators } from '../../specs/privileged.ts';
import { sharedServices, sharesOf, sharingServices } from '../../specs/shares.ts';
import type { ServiceRow, TaskRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { borrowedMounts, borrowsVolumes, isLent } from '../../volumes/rules/borrowed.ts';
import { protectedMounts } from '../../volumes/rules/borrowed-databases.ts';
import { disposablePaths, keepsSlots } from '../../volumes/rules/slots.ts';

/** Adds the borrowed mounts, and the facts by which the node keeps an operator's task out of a privileged one. */
export function withSharing(view: StoreView, task: TaskRow, given: Assignment): Assignment {
  const { spec } = task.revision;
  const { operatorShares } = spec;
  const assignment = { ...given, operatorShares, isOpenToOperators: isOpenToOperators(view, spec) };
  if (!borrowsVolumes(spec) || given.spec?.container === undefined) return assignment;
  const borrowed = protectedMounts(view, spec);
  const paths = new Set(borrowed.map(({ mount }) => containerPathOf(mount.target)));
  const { container } = given.spec;
  const own = container.mounts.filter(({ target }) => !paths.has(containerPathOf(target)));
  const known = sharedServices(view, spec).filter(
    ({ service }) =>
      hasKnownMounts(view, service) &&
      (!operatorShares || isOpenToOperators(view, service.current.spec)),
  );
  const shares = container.shares.map((one): Share => ({
    ...one,
    isMounted: one.kind === 'volumes' && known.some(({ share }) => share === one),
  }));
  const mounts = [...own, ...borrowed.map(({ mount }) => mount)];
  const operatorVolumes = [
    ...given.operatorVolumes,
    ...(operatorShares ? borrowed.map(({ mount }) => mount.source) : []),
  ];
  return {
    ...assignment,
    operatorVolumes,
    spec: { ...given.spec, container: { ...container, mounts, shares } },
  };
}

/** True once the managers can name every volume of the service's container. */
function hasKnownMounts(view: StoreView, { id, current: { spec } }: ServiceRow): boolean {
  const { mounts = [] } = spec.task?.container ?? {};
  return (
    keepsSlots(view, spec) &&
    spec.mode?.mode?.kind !== 'global' &&
    !borrowsVolumes(spec) &&
    disposablePaths(spec).length === 0 &&
    mounts.every((mount) => isLent(mount) || mount.type === MountType.tmpfs) &&
    view.tasksOfService(id).some(({ containerId }) => containerId !== '')
  );
}

/** The tasks whose borrowed mounts may change with the image volumes of a service. */
export function tasksBorrowingFrom(view: StoreView, name: string): readonly TaskRow[] {
  return sharingServices(view)
    .filter(({ current }) =>
      borrowedMounts(view, current.spec).some(({ lender }) => lender.name === name),
    )
    .flatMap(({ id }) => view.tasksOfService(id));
}

/** The names of the services that run in the network namespace of `spec`, or will once its release has written them. */
export function networkGuests(view: StoreView, spec: ServiceSpec): ReadonlySet<string> {
  const release = activeRelease(deployedStack(view, spec));
  const others = [
    ...sharingServices(view).map(({ current }) => current.spec),
    ...(release ? partsOf(view, release).flatMap((part) => part.spec.service ?? []) : []),
  ];
  const joins = (share: Share): boolean => share.kind === 'network' && isTargetOf(share, spec);
  return new Set(
    others.filter((one) => !one.oneOff && sharesOf(one).some(joins)).map(({ name }) => name),
  );
}
