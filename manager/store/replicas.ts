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
  if (spec.scaling === undefined) return mode.value.replicas;
  const { min, max } = spec.scaling;
  return Math.min(max, Math.max(min, row?.scale?.replicas ?? mode.value.replicas));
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
