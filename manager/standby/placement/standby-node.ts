// Chooses the node for the standby of volumes that share a home.
import { NodeAvailability } from '../../../proto/gen/specs.ts';
import { whyNotTogether } from '../../scheduler/fit-together.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { homeNode } from '../../volumes/rules/copies.ts';
import { followersOf } from '../../volumes/rules/groups/group-volumes.ts';
import { loadOf, whyNotDestination, whyOccupied } from '../../volumes/placement/destination.ts';
import { pairsOn, unreservedBytes, whyNoCopy } from '../rules/room.ts';
import { hasDrbd, refusalsText } from './pair-refusals.ts';

/**
 * Picks the standby's node, or says for each node why it does not fit. `sizes` are the bytes to reserve.
 * `whyNot` adds the caller's own objections, as for services that are not stored yet.
 */
export function pickStandby(
  view: StoreView,
  volumes: readonly VolumeRow[],
  sizes: readonly number[],
  whyNot: (node: NodeRow) => string | undefined = () => undefined,
): NodeRow | string {
  const judged = view
    .nodes()
    .filter(({ id }) => id !== volumes[0]?.home.nodeId)
    .map((node) => {
      const unfit = whyNotStandby(view, volumes, sizes, node);
      const objection = whyNot(node);
      return { node, why: hasDrbd(node) ? (unfit ?? objection) : (objection ?? unfit) };
    });
  const [best] = judged
    .flatMap(({ node, why }) => (why === undefined ? node : []))
    .toSorted(
      (left, right) =>
        pairsOn(view, left.id).length - pairsOn(view, right.id).length ||
        loadOf(view, left) - loadOf(view, right) ||
        unreservedBytes(view, right) - unreservedBytes(view, left),
    );
  if (best !== undefined) return best;
  if (judged.length === 0) return 'the cluster has no other node';
  const specs = followersOf(view, volumes).map(({ current }) => current.spec);
  return `no other node fits; ${refusalsText(judged, specs)}`;
}

/** Returns why `node` cannot get a new standby of the volumes, or undefined. The text does not name the node. */
export function whyNotStandby(
  view: StoreView,
  volumes: readonly VolumeRow[],
  sizes: readonly number[],
  node: NodeRow,
): string | undefined {
  const home = volumes[0] && homeNode(view, volumes[0]);
  if (node.id === home?.id) return 'it is the home';
  if (node.spec.availability !== NodeAvailability.active)
    return `it is ${node.spec.availability === NodeAvailability.drain ? 'drained' : 'paused'}`;
  const device = volumes.find(({ id }) =>
    node.status.description?.volumes?.deviceVolumes.includes(id),
  );
  if (device !== undefined) return `its own volume ${device.id} mounts a device`;
  const bytes = sizes.reduce((sum, size) => sum + size, 0);
  return (
    whyNoCopy(view, node, bytes) ??
    whyOtherOwners(home, node) ??
    whyNumberTaken(volumes, node) ??
    whyOccupied(volumes, node) ??
    whyNotDestination(view, volumes, node) ??
    whyNotTogether(view, followersOf(view, volumes), node)
  );
}

export function whyOtherOwners(home: NodeRow | undefined, node: NodeRow): string | undefined {
  const [own, other] = [home, node].map((one) => one?.status.description?.standby?.idMapping);
  if (own === undefined || other === undefined || own === other) return undefined;
  return "it maps user ids differently (the engine's userns-remap)";
}

function whyNumberTaken(volumes: readonly VolumeRow[], node: NodeRow): string | undefined {
  const { foreignMinors = [], foreignPorts = [] } = node.status.description?.standby ?? {};
  for (const { minor, port } of volumes.flatMap(({ home }) => home.standby ?? [])) {
    if (foreignMinors.includes(String(minor))) return `its own DRBD resource has minor ${minor}`;
    if (foreignPorts.includes(String(port))) return `its own DRBD resource has port ${port}`;
  }
  return undefined;
}
