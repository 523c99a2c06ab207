// Words a link whose services are on different nodes, for plans and problems.
import { asId } from '../../../../common/pure/ids.ts';
import { ComposeLabel } from '../../../../common/pure/labels/labels.ts';
import { nodeName, nodeRef } from '../../../specs/nodes/names.ts';
import type { NodeRow, ServiceRow } from '../../../store/rows.ts';
import type { StoreView } from '../../../store/view.ts';
import { missedTarget, type Member } from './group-member.ts';
import type { GroupPlace } from './group-node.ts';
import { holdersOf, isHub, isRequired, sharedLinks } from './groups.ts';
import { describeVolume, isHostPath } from '../policy.ts';

export const optOutText = 'set x-shoal.placement.group to none';

export interface Split {
  readonly service: ServiceRow;
  /** The service cannot start like this. */
  readonly isFatal: boolean;
  /** Continues a sentence whose subject is the service. */
  readonly cause: string;
  readonly remedy: string;
}

/**
 * Finds the members that are apart from the hub of one of their links, or else from those on the group's node.
 * @param nodesOf the ids of a member's nodes: none if it does not run, and an empty id for a node that is not chosen yet
 */
export function splitsOf(
  view: StoreView,
  place: GroupPlace,
  nodesOf: (member: Member) => readonly string[],
): readonly Split[] {
  const nodes = new Map(place.members.map((member) => [member, nodesOf(member)]));
  const idsOf = (member: Member): readonly string[] => nodes.get(member) ?? [];
  const links = sharedLinks(
    view,
    place.members.map(({ service }) => service),
  );
  const splits = links.flatMap((link) => {
    const ids = new Set(holdersOf(view, link.key).map(({ id }) => id));
    const holders = place.members.filter((one) => ids.has(one.service.id) && idsOf(one).length > 0);
    const rank = (one: Member): number =>
      2 * Number(isHub(one.service, link.key)) + Number(idsOf(one)[0] === place.node?.id);
    const single = holders.filter((one) => new Set(idsOf(one)).size === 1 && idsOf(one)[0] !== '');
    const [centre = holders[0]] = single.toSorted((left, right) => rank(right) - rank(left));
    if (centre === undefined) return [];
    const node = view.node(asId<'node'>(idsOf(centre)[0] ?? ''));
    return holders
      .filter((one) => one !== centre && idsOf(one).some((id) => id !== node?.id))
      .map((one) => {
        const [why, remedy] = obstacleOf(view, one, node);
        const other = `${centre.service.current.spec.name}${node ? ` on ${nodeName(node)}` : ''}`;
        return {
          service: one.service,
          isFatal: isRequired(link),
          cause: `is apart from ${other}${why && `, because ${why}`}, but ${link.reason}`,
          remedy: isRequired(link) ? remedy : `${remedy}; if it works apart, ${optOutText}`,
        };
      });
  });
  const missed = place.members.flatMap((one) => targetSplit(view, one, idsOf(one)) ?? []);
  const ordered = [...splits, ...missed].toSorted(
    (left, right) => Number(left.isFatal) - Number(right.isFatal),
  );
  return [...new Map(ordered.map((split) => [split.service.id, split])).values()];
}

function targetSplit(
  view: StoreView,
  member: Member,
  nodeIds: readonly string[],
): Split | undefined {
  const target = member.targets.find(({ name }) =>
    nodeIds.some((id) => missedTarget(member, id) === name),
  );
  if (target === undefined) return undefined;
  const [why, remedy] = obstacleOf(view, member, view.node(asId<'node'>(target.nodeIds[0] ?? '')));
  const cause = `is apart from ${target.name}${why && `, because ${why}`}, but shares its namespaces or mounts`;
  return { service: member.service, isFatal: true, cause, remedy };
}

function obstacleOf(
  view: StoreView,
  member: Member,
  node: NodeRow | undefined,
): readonly [why: string, remedy: string] {
  if (member.spreads)
    return [
      'its replicas are spread over the nodes',
      'run one replica, or let the replicas share a node',
    ];
  if (node === undefined) return ['', 'constrain both to one node'];
  const name = nodeName(node);
  if (!member.matches(node))
    return ['its constraints exclude that node', `let its constraints allow ${name}`];
  const apart = member.volumes.filter(({ home }) => home.nodeId !== node.id);
  const row = apart.find(({ id }) => isHostPath(id)) ?? apart[0];
  if (row !== undefined) {
    const command = isHostPath(row.id)
      ? 'copy the directory and run "shoal volume adopt'
      : 'run "shoal volume move';
    return [
      `${describeVolume(row.id)} is on ${row.home.nodeName}`,
      `${command} ${row.id} ${nodeRef(view, node)}"`,
    ];
  }
  if (member.pins.some((id) => id !== node.id))
    return [
      `its own data or ${ComposeLabel.sticky} keeps it on its node`,
      `add the constraint node.hostname==${name}, which copies no data`,
    ];
  return ['', `check that ${name} has its data and room for it`];
}
