import { Table } from '../../../proto/gen/objects.ts';
import { NodeAvailability } from '../../../proto/gen/specs.ts';
import type { BuildPlatform, BuildUser } from '../../../proto/http/builds.ts';
import { ownsVolume } from '../../stacks/plan/rules/owners.ts';
import { servicesOfStack } from '../../stacks/rules/stack.ts';
import { nodeMatcher } from '../../specs/nodes/constraint.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { isPushed, type ImageUser } from '../../controlapi/services/image.ts';
import { platformOf, platformText } from './image-copies.ts';
import { holderOf } from './pushed-image.ts';

/**
 * Chooses the platform of an image, equally on every manager. In this order, it suits the services' constraints, the homes of their
 * volumes, the nodes that can take tasks, the image that they run now, and the most nodes.
 */
export function buildPlatform(
  view: StoreView,
  { stack, scope }: ImageUser,
  users: readonly BuildUser[],
): BuildPlatform {
  const nodes = view.nodes().filter(({ status }) => status.description?.platform?.os);
  const matching = users.map(({ Constraints }) => nodes.filter(nodeMatcher(Constraints)));
  const homes = [...new Set(users.flatMap(({ Volumes }) => Volumes))].flatMap((name) => {
    const home = view.row(Table.volumes, name)?.home.nodeId;
    return home && ownsVolume(view, scope, name) ? nodes.filter(({ id }) => id === home) : [];
  });
  const running = servicesOfStack(view, stack)
    .map(({ current }) => current.spec)
    .filter((spec) => isPushed(spec) && users.some(({ Name }) => spec.name === `${stack}_${Name}`))
    .flatMap(({ task }) => task?.placement?.platforms ?? []);
  const usable = matching.map((some) => some.filter(takesTasks).map(platformOf));
  const all = [...new Set(nodes.map(platformOf))].toSorted();
  const allowed = matching.map((some) => some.map(platformOf)).reduce(narrow, all);
  const count = (platform: string): number =>
    usable.flat().filter((one) => one === platform).length;
  const [Platform = ''] = [homes.map(platformOf), ...usable, running.map(platformText)]
    .reduce(narrow, allowed)
    .toSorted((left, right) => count(right) - count(left));
  return { Platform, Others: allowed.filter((one) => one !== Platform) };
}

function takesTasks(node: NodeRow): boolean {
  return !holderOf(node).down && node.spec.availability !== NodeAvailability.drain;
}

/** Keeps the preferred platforms, unless none would be left. */
function narrow(platforms: string[], preferred: readonly string[]): string[] {
  const left = platforms.filter((one) => preferred.includes(one));
  return left.length > 0 ? left : platforms;
}
