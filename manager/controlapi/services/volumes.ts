import { ScaleLabel } from '../../../common/pure/labels/labels.ts';
import { newVolumeSettings, VolumePolicy, type ServiceSpec } from '../../../proto/gen/specs.ts';
import { firstSlotOf, localMountsOf } from '../../volumes/rules/mounts.ts';
import { pathsLabel, policyLabel } from '../../volumes/rules/policy.ts';
import type { ServiceRow } from '../../store/rows.ts';
import { isLive } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { labelsInEffect } from '../validate/dormant-labels.ts';
import { volumeLabels } from '../../specs/services/label-sets.ts';
import { checkVolumeLabels } from '../validate/volume-labels.ts';

/**
 * Stores the service's volume settings beside its spec: the labels that are in effect, and the
 * policy that applies without one. That default is decided when the service first writes to a local
 * volume. A service that an older release stored has no settings until one of its labels changes.
 *
 * @param row the service that gets the spec, unless it is new
 * @throws ShoalError `invalidSpec {field}`
 */
export function withVolumeSettings(
  view: StoreView,
  given: ServiceSpec,
  row?: ServiceRow,
): ServiceSpec {
  const current = row?.current.spec;
  const labels = labelsInEffect(volumeLabels, given, current);
  const labelled = { ...given, volumes: newVolumeSettings({ labels }) };
  const isUndecided = decidesDefault(labelled, current);
  const hasSettings = isUndecided || current?.volumes !== undefined;
  if (labels.size === 0 && (!hasSettings || localMountsOf(labelled).length === 0))
    return { ...given, volumes: undefined };
  const defaultPolicy = isUndecided
    ? defaultPolicyOf(labelled)
    : (current?.volumes?.defaultPolicy ?? VolumePolicy.volumesPerNode);
  const firstSlot = row === undefined ? 1 : firstSlotIn(view, row);
  // Only the plan of a release passes settings.
  const wasDerived = (given.volumes ?? current?.volumes)?.isOrderDerived === true;
  const isOrderDerived = wasDerived && labels.get(policyLabel) === 'shared';
  const volumes = newVolumeSettings({ labels, defaultPolicy, firstSlot, isOrderDerived });
  const spec = { ...given, volumes };
  checkVolumeLabels(spec);
  return spec;
}

/** A first policy label decides the default too, so that dropping the label later does not drop the protection. */
function decidesDefault(spec: ServiceSpec, current: ServiceSpec | undefined): boolean {
  if (current === undefined || localMountsOf(current).length === 0) return true;
  const writes = (of: ServiceSpec): boolean => localMountsOf(of).some((one) => !one.isReadOnly);
  if (writes(spec) && !writes(current)) return true;
  const isNew = (name: string): boolean =>
    spec.volumes?.labels.has(name) === true && current.volumes?.labels.has(name) !== true;
  const isPerNode = current.volumes?.defaultPolicy !== VolumePolicy.volumesExclusive;
  return isPerNode && [policyLabel, pathsLabel].some(isNew);
}

function defaultPolicyOf(spec: ServiceSpec): VolumePolicy {
  const mode = spec.mode?.mode;
  if (mode?.kind === 'global' || mode?.kind === 'globalJob') return VolumePolicy.volumesPerNode;
  // The count of an autoscaled service is that of the moment, so it does not show that its data may be split.
  const isSeveral =
    mode?.kind === 'replicated' && mode.value.replicas > 1 && !spec.labels.has(ScaleLabel.max);
  return isSeveral && !localMountsOf(spec).some(({ isOfSlot }) => isOfSlot)
    ? VolumePolicy.volumesPerNode
    : VolumePolicy.volumesExclusive;
}

/** A service that was scaled down while no slot kept the home may have any slot numbers left. */
function firstSlotIn(view: StoreView, { id, current }: ServiceRow): number {
  const stored = current.spec.volumes?.firstSlot ?? 1;
  if (current.spec.mode?.mode?.kind !== 'replicated' || firstSlotOf(current.spec) !== undefined)
    return stored;
  const slots = view
    .tasksOfService(id)
    .filter(isLive)
    .map(({ slot }) => slot);
  return slots.includes(stored)
    ? stored
    : (slots.toSorted((left, right) => left - right)[0] ?? stored);
}
