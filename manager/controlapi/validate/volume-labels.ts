import { labelError, labelRule } from '../../../common/pure/labels/labels.ts';
import { UpdateOrder, VolumePolicy, type ServiceSpec } from '../../../proto/gen/specs.ts';
import {
  firstSlotOf,
  isExclusive,
  localMountsOf,
  type LocalMount,
} from '../../volumes/rules/mounts.ts';
import {
  describeVolume,
  homedPaths,
  isHostPath,
  labelledPolicy,
  pathsLabel,
  policyLabel,
  policyOf,
} from '../../volumes/rules/policy.ts';
import { isTranslated } from '../../volumes/rules/databases/writers.ts';

/** Validates the labels that are in effect in `spec.volumes`. @throws ShoalError `invalidSpec {field}` */
export function checkVolumeLabels(spec: ServiceSpec): void {
  const problem = policyProblem(spec) ?? pathsProblem(spec);
  if (problem !== undefined) throw labelError(problem);
}

/** Warnings about what the volume policy changes, and about labels that have no effect. `pending` says why extra replicas would not start. */
export function volumeWarnings(spec: ServiceSpec, pending?: string): string[] {
  const others = [orderWarning(spec), scaleWarning(spec, pending), idleWarning(spec)];
  return others.filter((text) => text !== undefined);
}

function policyProblem(spec: ServiceSpec): string | undefined {
  const value = spec.volumes?.labels.get(policyLabel);
  const policy = labelledPolicy(spec);
  if (value === undefined || policy === VolumePolicy.volumesPerNode) return undefined;
  if (policy === undefined)
    return `invalid value ${JSON.stringify(value)} for label ${policyLabel}: ${labelRule(policyLabel)}`;
  const mode = spec.mode?.mode?.kind;
  if (mode === 'global' || mode === 'globalJob')
    return `label ${policyLabel} must be per-node for a global service, which runs on every node`;
  const mount = sharedByReplicas(spec);
  if (policy !== VolumePolicy.volumesExclusive || mount === undefined) return undefined;
  if (isTranslated(spec))
    return `${describeVolume(mount.name)} is exclusive, so only one replica may write to it: to run more, set replicas in the Compose file and deploy it, with x-shoal.volumes set to shared or per-node if that is safe`;
  return `label ${policyLabel}=exclusive allows only one replica to write to ${describeVolume(mount.name)}: put {{.Task.Slot}} into the volume's name, or set the label to shared or per-node if that is safe`;
}

function pathsProblem(spec: ServiceSpec): string | undefined {
  const mounted = new Set(localMountsOf(spec).map(({ name }) => name));
  for (const path of homedPaths(spec)) {
    const shown = `invalid path ${JSON.stringify(path)} in label ${pathsLabel}`;
    if (!isHostPath(path) || path === '/' || path.split('/').includes('..'))
      return `${shown}: must be an absolute path below / without ".."`;
    if (!mounted.has(path)) return `${shown}: the service has no bind mount of it`;
  }
  return undefined;
}

function orderWarning(spec: ServiceSpec): string | undefined {
  const isStartFirst = [spec.update, spec.rollback].some(
    (config) => config?.order === UpdateOrder.startFirst,
  );
  const mount = localMountsOf(spec).find(({ isReadOnly }) => !isReadOnly);
  if (!isStartFirst || mount === undefined || !isExclusive(spec)) return undefined;
  return `the order start-first has no effect, because two tasks would write to ${describeVolume(mount.name)}: set the label ${policyLabel}=shared if that is safe`;
}

function scaleWarning(spec: ServiceSpec, pending: string | undefined): string | undefined {
  const slot = firstSlotOf(spec);
  const mount = sharedByReplicas(spec);
  if (slot === undefined || mount === undefined) return undefined;
  if (pending !== undefined) return pending;
  return `only replica ${slot} stays with the data of ${describeVolume(mount.name)}, and the others use separate copies on other nodes or stay pending: set the label ${policyLabel} to shared or per-node to choose`;
}

function idleWarning(spec: ServiceSpec): string | undefined {
  const isPerNode = policyOf(spec) === VolumePolicy.volumesPerNode;
  if (isPerNode && homedPaths(spec).length > 0)
    return `label ${pathsLabel} has no effect unless ${policyLabel} is exclusive or shared`;
  if (isPerNode || labelledPolicy(spec) === undefined || localMountsOf(spec).length > 0)
    return undefined;
  return `label ${policyLabel} has no effect, because the service has no named local volume: for a bind mount, also set ${pathsLabel}`;
}

/** A volume to which several replicas would write. */
function sharedByReplicas(spec: ServiceSpec): LocalMount | undefined {
  if (slotsAtOnce(spec) < 2) return undefined;
  return localMountsOf(spec).find(({ isReadOnly, isOfSlot }) => !isReadOnly && !isOfSlot);
}

function slotsAtOnce(spec: ServiceSpec): number {
  const mode = spec.mode?.mode;
  if (mode?.kind === 'replicatedJob')
    return Math.min(mode.value.maxConcurrent, mode.value.totalCompletions);
  return mode?.kind === 'replicated' ? mode.value.replicas : 1;
}
