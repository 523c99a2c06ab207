import { canonicalTag, digestOf } from '../../../common/pure/image-reference.ts';
import { shellQuote } from '../../../common/pure/shell-quote.ts';
import { NodeAvailability, NodeRole } from '../../../proto/gen/specs.ts';
import { holdersOfContent } from '../../releases/contents.ts';
import { whyNotTogether } from '../../scheduler/fit-together.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { followersOf, whyOtherOwners } from '../../volumes/placement/standby-node.ts';
import { homeName, homeNode, isDown, nodeName } from '../../volumes/rules/copies.ts';
import { standbyGroup, standbyName, standbyNode } from '../../volumes/rules/standby/pairs.ts';
import type { StandbyState } from '../../volumes/rules/standby/state.ts';
import type { Finding } from './finding.ts';
import { volumeGroup } from '../../volumes/rules/users.ts';
import { whyNoCopy } from '../../volumes/rules/standby/room.ts';
import { managersMin } from '../../volumes/placement/pair-offer.ts';

interface Obstacle {
  readonly why: string;
  readonly remedy: string;
}

/** Why the volume's services would stay down after the loss of their home, although the standby has every write. */
export function takeoverObstacles(
  view: StoreView,
  row: VolumeRow,
  { state }: StandbyState,
): readonly Omit<Finding, 'subject'>[] {
  const node = standbyNode(view, row);
  if (node === undefined || state !== 'in-sync') return [];
  const obstacle =
    fewManagers(view) ??
    unfitNode(view, row, node) ??
    unequalTie(view, row) ??
    missingImage(view, row);
  if (obstacle === undefined) return [];
  const cause = `the standby of volume ${row.id} on ${standbyName(view, row)} could not take over: ${obstacle.why}`;
  return [{ kind: 'standby-unfit', cause, remedy: obstacle.remedy }];
}

function fewManagers(view: StoreView): Obstacle | undefined {
  const { length } = view.nodes().filter(({ lifecycle }) => lifecycle.role === NodeRole.manager);
  if (length >= managersMin) return undefined;
  const why = `a failover needs ${managersMin} managers, and the cluster has ${length}`;
  return { why, remedy: 'add managers with "shoal node promote"' };
}

function unfitNode(view: StoreView, row: VolumeRow, node: NodeRow): Obstacle | undefined {
  const name = nodeName(node);
  const { availability } = node.spec;
  if (availability !== NodeAvailability.active)
    return {
      why: `the node is ${availability === NodeAvailability.drain ? 'drained' : 'paused'}`,
      remedy: `run "shoal node update --availability active ${shellQuote(name)}"`,
    };
  const fault = whyNoCopy(view, node, 0) ?? whyOtherOwners(homeNode(view, row), node);
  if (fault !== undefined) return { why: fault, remedy: `repair ${name}` };
  const why = whyNotTogether(view, followersOf(view, standbyGroup(view, row)), node);
  const remedy = `change the service or ${name} so that they suit each other`;
  return why === undefined ? undefined : { why, remedy };
}

/** A volume that the same services need, and that would not come along. */
function unequalTie(view: StoreView, row: VolumeRow): Obstacle | undefined {
  const other = [...volumeGroup(view, row), ...standbyGroup(view, row)].find(
    ({ home }) => home.standby?.nodeId !== row.home.standby?.nodeId,
  );
  if (other === undefined) return undefined;
  const remedy = other.home.standby
    ? 'make room for both standbys on one node'
    : `run "shoal volume standby add ${shellQuote(other.id)} --size SIZE"`;
  return { why: `it is tied to ${other.id}, which has no standby there`, remedy };
}

/** An image that the standby's node cannot fetch, or a pushed one that would be lost with the home. */
function missingImage(view: StoreView, row: VolumeRow): Obstacle | undefined {
  if (row.home.standbyImageError !== '')
    return {
      why: `the node cannot get ${row.home.standbyImageError}`,
      remedy: 'let the node reach the registry, or send the image with "shoal push"',
    };
  for (const { current } of followersOf(view, [row])) {
    const container = current.spec.task?.container;
    if (container?.pushedImage !== true) continue;
    const [name, id] = [canonicalTag(container.image), digestOf(container.image)];
    const holders = holdersOfContent(view, { kind: 'image', id, name, services: [] });
    if (holders.some((node) => node.id !== row.home.nodeId && !isDown(node))) continue;
    const why = `no running node besides ${homeName(view, row)} has image ${name}`;
    return { why, remedy: `run "shoal push ${name}" again` };
  }
  return undefined;
}
