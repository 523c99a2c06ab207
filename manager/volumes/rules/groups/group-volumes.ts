// Which volumes and services move together because of a placement group.
import { NodeAvailability } from '../../../../proto/gen/specs.ts';
import { compareText } from '../../../store/order.ts';
import type { NodeRow, ServiceRow } from '../../../store/rows.ts';
import type { VolumeRow } from '../../../store/tables/volumes.ts';
import type { StoreView } from '../../../store/view.ts';
import { homeNode } from '../copies.ts';
import { isOpen, memberOf, type Member } from './group-member.ts';
import { groupsAmong, isHub, isRequired, membersWith, placedTasks } from './groups.ts';
import { isHostPath } from '../policy.ts';
import { slotsBoundTo, volumeGroup } from '../users.ts';

/** Like `volumeGroup`, with the volumes at the same home that placement groups tie to them. */
export function tiedVolumes(view: StoreView, volume: VolumeRow): readonly VolumeRow[] {
  const tied = new Map(volumeGroup(view, volume).map((row) => [row.id, row]));
  for (let size = 0; size < tied.size;) {
    size = tied.size;
    for (const row of companionsOf(view, [...tied.values()]).flatMap(({ volumes }) => volumes)) {
      if (row.home.nodeId !== volume.home.nodeId || tied.has(row.id)) continue;
      for (const other of volumeGroup(view, row)) tied.set(other.id, other);
    }
  }
  return [...tied.values()].toSorted((left, right) => compareText(left.id, right.id));
}

/** The members of placement groups that go along when the volumes, which have one home, move. */
export function companionsOf(view: StoreView, volumes: readonly VolumeRow[]): readonly Member[] {
  const [first] = volumes;
  if (first === undefined) return [];
  const users = usersOf(view, volumes);
  const { nodeId } = first.home;
  const node = homeNode(view, first);
  const isHere = ({ service, volumes: own, pins, spreads, matches }: Member): boolean => {
    if (own.length > 0) return own.some(({ home }) => home.nodeId === nodeId);
    if (pins.length > 0) return pins.includes(nodeId);
    const tasks = placedTasks(view, service);
    const runsHere = tasks.length === 0 || tasks.some((task) => task.nodeId === nodeId);
    return runsHere && !spreads && (node === undefined || matches(node));
  };
  return groupsAmong(view, users).flatMap((services) => {
    const here = services.map((service) => memberOf(view, service)).filter(isHere);
    return (node ? partiesOf(view, here, node) : [here])
      .filter((party) => party.some(({ service }) => users.some(({ id }) => id === service.id)))
      .flat();
  });
}

export function usersOf(view: StoreView, volumes: readonly VolumeRow[]): readonly ServiceRow[] {
  return [
    ...new Set(volumes.flatMap(({ id }) => slotsBoundTo(view, id)).map(({ service }) => service)),
  ];
}

/**
 * Divides the members on a node into those that move together. A member whose new constraints exclude the node takes
 * no other's data along. One that cannot leave a drained node stays behind alone, unless it is a hub.
 */
function partiesOf(
  view: StoreView,
  members: readonly Member[],
  node: NodeRow,
): readonly (readonly Member[])[] {
  const isDrained = node.spec.availability === NodeAvailability.drain;
  const stuck = new Set<string>();
  const apart = new Map<string, string>();
  for (const member of members) {
    const volumes = member.volumes[0] ? volumeGroup(view, member.volumes[0]) : [];
    const sharing = [member, ...usersOf(view, volumes).map((one) => memberOf(view, one))];
    const isStuck = isDrained && cannotLeave(view, sharing, node);
    if (!isStuck && sharing.every(({ matches }) => matches(node))) continue;
    const { id, current } = member.service;
    for (const one of membersWith(view, member.service, isRequired)) {
      apart.set(one.id, isStuck ? id : String(current.spec.task?.placement?.constraints));
      if (isStuck) stuck.add(one.id);
    }
  }
  if (members.some(({ service }) => stuck.has(service.id) && isHub(service))) return [members];
  return [...Map.groupBy(members, ({ service }) => apart.get(service.id)).values()];
}

function cannotLeave(view: StoreView, members: readonly Member[], node: NodeRow): boolean {
  return (
    members.some(
      ({ fixedNodeId, volumes }) =>
        fixedNodeId === node.id || volumes.some(({ id }) => isHostPath(id)),
    ) ||
    !view.nodes().some((other) => isOpen(other) && members.every(({ matches }) => matches(other)))
  );
}

/** The services that run wherever the volumes are. */
export function followersOf(view: StoreView, volumes: readonly VolumeRow[]): readonly ServiceRow[] {
  const companions = companionsOf(view, volumes).map(({ service }) => service);
  return [...new Set([...usersOf(view, volumes), ...companions])].filter(
    ({ current }) => current.spec.oneOff === undefined,
  );
}
