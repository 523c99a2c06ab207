// What keeps a standby that is in sync from taking over.
import { followersOf } from '../../volumes/rules/groups/group-volumes.ts';
import { canonicalTag, digestOf } from '../../../common/pure/images/image-reference.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import { NodeAvailability, NodeRole } from '../../../proto/gen/specs.ts';
import { holdersOfContent } from '../../backups/cluster/rules/contents.ts';
import { whyNotTogether } from '../../scheduler/fit-together.ts';
import { nodeName, nodeRef } from '../../specs/nodes/names.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { whyOtherOwners } from './standby-node.ts';
import { homeName, homeNode } from '../../volumes/rules/copies.ts';
import { standbyGroup, standbyNode } from '../rules/pairs.ts';
import { whyUntrusted, type Obstacle } from '../rules/trust.ts';
import { volumeGroup } from '../../volumes/rules/users.ts';
import { whyNoCopy } from '../rules/room.ts';
import { managersMin } from './pair-offer.ts';
import { nodeIs } from '../../store/node-status.ts';

/** Why the standby must not take over unasked. A takeover kills a home that is only frozen, so it has to be of use. */
export function whyNoTakeover(view: StoreView, row: VolumeRow): Obstacle | undefined {
  const node = standbyNode(view, row);
  if (node === undefined) return undefined;
  const group = standbyGroup(view, row);
  return (
    group.map((one) => whyUntrusted(view, one)).find(Boolean) ??
    unfitNode(view, row, node) ??
    unequalTie(view, row) ??
    group.map((one) => unfetchedImage(one)).find(Boolean)
  );
}

/** Why the volume's services would stay down after the loss of their home. */
export function takeoverObstacle(view: StoreView, row: VolumeRow): Obstacle | undefined {
  return fewManagers(view) ?? whyNoTakeover(view, row) ?? onlyImageHolder(view, row);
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
      remedy: `run "shoal node update --availability active ${nodeRef(view, node)}"`,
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

function unfetchedImage({ home }: VolumeRow): Obstacle | undefined {
  if (home.standbyImageError === '') return undefined;
  return {
    why: `the node cannot get ${home.standbyImageError}`,
    remedy: 'let the node reach the registry, or send the image with "shoal push"',
  };
}

/** A pushed image that would be lost with the home. */
function onlyImageHolder(view: StoreView, row: VolumeRow): Obstacle | undefined {
  for (const { current } of followersOf(view, [row])) {
    const container = current.spec.task?.container;
    if (container?.pushedImage !== true) continue;
    const name = canonicalTag(container.image);
    const id = digestOf(container.image);
    const holders = holdersOfContent(view, { kind: 'image', id, name, services: [] });
    if (holders.some((node) => node.id !== row.home.nodeId && !nodeIs(node, 'suspect', 'down')))
      continue;
    const why = `no running node besides ${homeName(view, row)} has image ${name}`;
    return { why, remedy: `run "shoal push ${name}" again` };
  }
  return undefined;
}
