import { addTo } from '../../common/pure/counts.ts';
import { newGenericResource, type GenericResource } from '../../proto/gen/specs.ts';

/** The amount of each generic resource that tasks have reserved on one node. */
export type HeldResources = Map<string, number>;

/** Adds `resources` to `held`, or subtracts them if `sign` is -1. */
export function hold(
  held: HeldResources,
  resources: readonly GenericResource[],
  sign: 1 | -1,
): void {
  for (const resource of resources) addTo(held, keyOf(resource), sign * resource.count);
}

/** Picks free resources for one task, in the order in which the node lists them. Returns undefined when too few are free. */
export function pickResources(
  wanted: readonly GenericResource[],
  offered: readonly GenericResource[],
  held: ReadonlyMap<string, number>,
): readonly GenericResource[] | undefined {
  const picked: GenericResource[] = [];
  for (const { kind, count: total } of wanted) {
    let missing = total;
    for (const resource of offered.filter((one) => one.kind === kind)) {
      const count = Math.min(missing, resource.count - (held.get(keyOf(resource)) ?? 0));
      if (count <= 0) continue;
      picked.push(newGenericResource({ kind, name: resource.name, count }));
      missing -= count;
    }
    if (missing > 0) return undefined;
  }
  return picked;
}

function keyOf({ kind, name }: GenericResource): string {
  return `${kind}=${name}`;
}
