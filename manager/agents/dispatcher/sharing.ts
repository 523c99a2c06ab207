// What a node needs to know about tasks that share a namespace or volumes.
import { containerPathOf } from '../../../common/pure/volumes/image-volumes.ts';
import type { Assignment } from '../../../proto/gen/dispatcher.ts';
import { Table } from '../../../proto/gen/objects.ts';
import type { ServiceSpec, Share } from '../../../proto/gen/specs.ts';
import { activeRelease, partsOf } from '../../stacks/rules/stack.ts';
import { deployedStack } from '../../stacks/rules/deployed.ts';
import { isOpenToOperators } from '../../specs/services/privileged.ts';
import { sharedServices } from '../../specs/services/shares.ts';
import { dependenciesOf, dependentsKey } from '../../store/dependency-label.ts';
import type { TaskRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { hasKnownMounts, lentMounts } from '../../volumes/rules/assigned.ts';

/** Adds the borrowed mounts, and the facts by which the node keeps an operator's task out of a privileged one. */
export function withSharing(view: StoreView, task: TaskRow, given: Assignment): Assignment {
  const { spec } = task.revision;
  const { operatorShares } = spec;
  const assignment = { ...given, operatorShares, isOpenToOperators: isOpenToOperators(view, spec) };
  const borrowed = lentMounts(view, spec);
  if (borrowed === undefined || given.spec?.container === undefined) return assignment;
  const paths = new Set(borrowed.map(({ target }) => containerPathOf(target)));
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
  const mounts = [...own, ...borrowed];
  const operatorVolumes = [
    ...given.operatorVolumes,
    ...(operatorShares ? borrowed.map(({ source }) => source) : []),
  ];
  return {
    ...assignment,
    operatorVolumes,
    spec: { ...given.spec, container: { ...container, mounts, shares } },
  };
}

/** True if the managers hold another service back until a task of `spec` is ready, and not only started. */
export function isHealthAwaited(view: StoreView, spec: ServiceSpec): boolean {
  const release = activeRelease(deployedStack(view, spec));
  const parts = release ? partsOf(view, release).map((part) => part.spec) : [];
  const ownName = parts.find(({ service }) => service?.name === spec.name)?.name;
  const labelled = [
    ...view.rowsBy(Table.services, dependentsKey(spec.name)).map(({ current }) => current.spec),
    ...parts.flatMap(({ service }) => service ?? []),
  ];
  return [
    ...parts.flatMap(({ dependsOn }) => dependsOn).filter(({ name }) => name === ownName),
    ...labelled.flatMap(dependenciesOf).filter(({ name }) => name === spec.name),
  ].some(({ condition }) => condition === 'healthy');
}
