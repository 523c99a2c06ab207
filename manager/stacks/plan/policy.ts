// The volume policy that a release gives a service, and the update order that follows from it.
import { databaseOfImage } from '../../../common/pure/volumes/databases.ts';
import { labelWord } from '../../../common/pure/labels/labels.ts';
import type { ProjectService } from '../../../proto/ports/stack-api.ts';
import {
  newVolumeSettings,
  UpdateOrder,
  VolumePolicy,
  type ServiceSpec,
} from '../../../proto/gen/specs.ts';
import { imageOf } from '../../images/rules/image-fetch.ts';
import { copiesOf } from '../../volumes/rules/copies.ts';
import { localMountsOf } from '../../volumes/rules/mounts.ts';
import { labelledPolicy, policyLabel } from '../../volumes/rules/policy.ts';
import { hasImageVolumes } from '../../volumes/rules/slots.ts';
import { volumeRow } from '../../volumes/rules/users.ts';
import {
  allowsWriters,
  commonMounts,
  databaseIn,
  isShipped,
  replicasAtMost,
} from '../../volumes/rules/databases/writers.ts';
import { hasFeature } from '../../store/levels.ts';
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

/** True if nothing but volumes without a database keeps a new task from starting beside the old one. */
function mayOverlap(view: StoreView, { spec, volumeFacts }: ProjectService): boolean {
  if (volumeFacts?.decideOrder !== true || spec.mode?.mode?.kind !== 'replicated') return false;
  if (!hasFeature(view, 'plannedRestarts')) return false;
  const stored = serviceNamed(view, spec.name)?.current.spec ?? spec;
  const hasDatabase =
    volumeFacts.databases.size > 0 ||
    databaseOfImage(imageOf(spec)) !== undefined ||
    [spec, stored].some((one) => commonMounts(one).some((mount) => databaseIn(view, one, mount)));
  return !hasDatabase && !hasImageVolumes(view, stored);
}

/** True if declaring the service's volumes `shared` would let it start first. */
export function mayShare(view: StoreView, wanted: ProjectService): boolean {
  return !declaresPolicy(view, wanted) && mayOverlap(view, wanted);
}

/** Lets a service start first if its project declares its volumes `shared`. */
export function withSharedOrder(view: StoreView, wanted: ProjectService): ProjectService {
  const { spec, volumeFacts } = wanted;
  const isShared = volumeFacts?.isDeclared && labelWord(spec.labels, policyLabel) === 'shared';
  if (!isShared) return wanted;
  const volumes = newVolumeSettings({ isOrderDerived: mayOverlap(view, wanted) });
  const [update, rollback] = [spec.update, spec.rollback].map((config) =>
    config && volumes.isOrderDerived ? { ...config, order: UpdateOrder.startFirst } : config,
  );
  return { ...wanted, spec: { ...spec, update, rollback, volumes } };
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
