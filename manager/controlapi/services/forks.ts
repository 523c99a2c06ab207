// A service that is exclusive by default gives its further replicas separate copies, which forks the data that it has.
import { refused, type ShoalError } from '../../../common/pure/errors.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { copyOn, homeNode } from '../../volumes/rules/copies.ts';
import { firstSlotOf, localMountsOf } from '../../volumes/rules/mounts.ts';
import { describeVolume, policyLabel } from '../../volumes/rules/policy.ts';
import { volumeRow } from '../../volumes/rules/users.ts';
import { holdsData } from '../../volumes/rules/vanished.ts';
import { commonMounts, databaseIn, replicasAtMost } from '../../volumes/rules/databases/writers.ts';
import { serviceNamed } from './service.ts';

/** Judges by the homes' last reports. @throws ShoalError `failedPrecondition` */
export function checkNoFork(view: StoreView, spec: ServiceSpec): void {
  for (const row of forkedVolumes(view, spec))
    if (holdsData(copyOn(homeNode(view, row), row.id))) throw forkError(view, spec, row);
}

export function forkedVolumes(view: StoreView, spec: ServiceSpec): readonly VolumeRow[] {
  const before = serviceNamed(view, spec.name)?.current.spec;
  if (before === undefined || firstSlotOf(spec) === undefined) return [];
  if (replicasAtMost(spec) <= Math.max(1, replicasAtMost(before))) return [];
  return localMountsOf(spec)
    .filter(({ isReadOnly, isOfSlot }) => !isReadOnly && !isOfSlot)
    .flatMap(({ name }) => volumeRow(view, name) ?? []);
}

export function forkError(view: StoreView, spec: ServiceSpec, { id }: VolumeRow): ShoalError {
  const command = (policy: string): string =>
    `"shoal service update --label-add ${policyLabel}=${policy} --replicas ${replicasAtMost(spec)} ${spec.name}"`;
  const database = commonMounts(spec)
    .map((mount) => databaseIn(view, spec, mount))
    .find(Boolean);
  const danger = database ? `, although two writers can destroy ${database} data` : '';
  return refused(
    `${describeVolume(id)} has data that further replicas would not see. To give each node its own copy, run ${command('per-node')}. To run all replicas on this data${danger}, run ${command('shared')}`,
  );
}
