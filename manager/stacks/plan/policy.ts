// The volume policy that a release gives a service.
import type { ProjectService } from '../../../proto/ports/stack-api.ts';
import { VolumePolicy, type ServiceSpec } from '../../../proto/gen/specs.ts';
import { copiesOf } from '../../volumes/rules/copies.ts';
import { localMountsOf } from '../../volumes/rules/mounts.ts';
import { labelledPolicy, policyLabel } from '../../volumes/rules/policy.ts';
import { volumeRow } from '../../volumes/rules/users.ts';
import { allowsWriters, isShipped, replicasAtMost } from '../../volumes/rules/databases/writers.ts';
import type { StoreView } from '../../store/view.ts';
import { serviceNamed } from '../../controlapi/services/service.ts';

/** Lets replicas share the project's directories, as under Compose. Copies that are separate already stay so. */
export function withSharedCopies(
  view: StoreView,
  { spec, volumeFacts }: ProjectService,
): ServiceSpec {
  if (spec.labels.get(policyLabel) !== 'per-node') return spec;
  const before = serviceNamed(view, spec.name)?.current.spec;
  // A request without `Volumes` must not split a shared copy. A rollback's spec has `volumes`.
  const shares = volumeFacts
    ? !volumeFacts.isDeclared && volumeFacts.dataCopies.length > 0
    : spec.volumes === undefined && before !== undefined && sharesCopiesByDefault(before);
  if (!shares) return spec;
  const isSplit = localMountsOf(spec).some(
    ({ name }) =>
      volumeRow(view, name) === undefined &&
      copiesOf(view, name).filter(({ copy }) => !copy.empty).length > 1,
  );
  if (isSplit || (before && labelledPolicy(before) === VolumePolicy.volumesPerNode)) return spec;
  return { ...spec, labels: new Map([...spec.labels, [policyLabel, 'shared']]) };
}

function sharesCopiesByDefault(spec: ServiceSpec): boolean {
  return (
    labelledPolicy(spec) === VolumePolicy.volumesShared &&
    !allowsWriters(spec) &&
    replicasAtMost(spec) > 1 &&
    localMountsOf(spec).every(({ name }) => isShipped(spec, name))
  );
}

/** True when the project sets the policy. A rollback's spec records that, and a request without `Volumes` keeps what is stored. */
export function declaresPolicy(view: StoreView, { spec, volumeFacts }: ProjectService): boolean {
  const before = serviceNamed(view, spec.name)?.current.spec;
  const isKept = before?.labels.get(policyLabel) === spec.labels.get(policyLabel);
  return (
    volumeFacts?.isDeclared ??
    (spec.volumes?.isDeclared === true || (isKept && before?.volumes?.isDeclared === true))
  );
}
