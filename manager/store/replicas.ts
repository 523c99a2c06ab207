import { labelWord, VerbLabel } from '../../common/pure/labels/labels.ts';
import type { ServiceSpec } from '../../proto/gen/specs.ts';
import type { ServiceRow } from './rows.ts';

/**
 * The number of replicas that a service should have; undefined unless it is replicated. With
 * autoscaling, it is the autoscaler's count within the spec's bounds.
 *
 * @param spec the spec that the service has, or is about to get
 */
export function replicasUnder(spec: ServiceSpec, row: ServiceRow | undefined): number | undefined {
  const mode = spec.mode?.mode;
  if (mode?.kind !== 'replicated') return undefined;
  if (isStopped(spec)) return 0;
  if (spec.scaling === undefined) return mode.value.replicas;
  if (spec === row?.current.spec && isAsleep(row)) return 0;
  const { min, max } = spec.scaling;
  return Math.min(max, Math.max(1, min, row?.scale?.replicas ?? mode.value.replicas));
}

/** True after `shoal compose stop`: the service keeps its settings, and runs no container. */
export function isStopped({ labels }: ServiceSpec): boolean {
  return labelWord(labels, VerbLabel.stopped) === 'true';
}

/** True while a service is scaled to zero for lack of requests. A new spec wakes it, so that a deploy sees the new version start. */
export function isAsleep({ current, scale }: ServiceRow): boolean {
  return scale?.replicas === 0 && scale.sleptVersion === current.version;
}

export function replicasOf(row: ServiceRow): number | undefined {
  return replicasUnder(row.current.spec, row);
}

/** Returns the spec of a replicated service with another replica count. */
export function withReplicas(spec: ServiceSpec, replicas: number | undefined): ServiceSpec {
  const { mode } = spec;
  if (mode?.mode?.kind !== 'replicated' || replicas === undefined) return spec;
  const value = { ...mode.mode.value, replicas };
  return { ...spec, mode: { ...mode, mode: { kind: 'replicated', value } } };
}
