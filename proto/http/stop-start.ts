// How services stop and start while keeping their containers.
import { VerbLabel } from '../../common/pure/labels/labels.ts';
import type { ServiceCondition } from './conditions.ts';
import type { ServiceSpec } from './docker-specs.ts';
import type { Sparse } from './sparse.ts';

/** For each service, an object whose keys name the services that it depends on. */
type Dependencies = ReadonlyMap<string, object>;

/** How long a start may take: the same as a release. */
export const startSeconds = 600;

/** True after `shoal compose stop`. */
export function hasStopMark(spec: Sparse<ServiceSpec>): boolean {
  return spec?.Labels?.[VerbLabel.stopped]?.trim().toLowerCase() === 'true';
}

/** True for a task of a stopped service whose container will start again. */
export function isKeptStopped({
  state,
  desiredState,
}: {
  readonly state: string;
  readonly desiredState: string;
}): boolean {
  return state === 'shutdown' && desiredState === 'running';
}

/** True if the containers have exited by themselves. Such a service starts again only after a stop. */
export function hasExited({ State, Cause, Working }: ServiceCondition): boolean {
  return Working === 0 && (State === 'done' || Cause === 'ended');
}

/** `up` is enough for a dependent to start. `ready` includes the watch for a crash. */
export function hasReached({ State, Cause }: ServiceCondition, goal: 'up' | 'ready'): boolean {
  return State === 'ready' || State === 'done' || (goal === 'up' && Cause === 'monitoring');
}

export function withDependencies(all: Dependencies, names: readonly string[]): ReadonlySet<string> {
  const found = new Set(names);
  for (const name of found) for (const other of Object.keys(all.get(name) ?? {})) found.add(other);
  return found;
}

/** Groups services so that each comes after its dependencies. */
export function inWaves<Service extends { readonly Name: string }>(
  all: Dependencies,
  services: readonly Service[],
): readonly (readonly Service[])[] {
  if (services.length === 0) return [];
  const waits = ({ Name }: Service): boolean => {
    const needed = withDependencies(all, [Name]);
    return services.some((other) => other.Name !== Name && needed.has(other.Name));
  };
  const later = services.filter(waits);
  if (later.length === services.length) return [services];
  return [services.filter((one) => !later.includes(one)), ...inWaves(all, later)];
}
