// Chooses the node of each placement group that a release touches, and says what moves and what stays apart.
import { asId } from '../../../common/pure/ids.ts';
import { Table } from '../../../proto/gen/objects.ts';
import type { PlannedGroup, PlanNote } from '../../../proto/http/stacks.ts';
import { whyStopsFirst } from '../../orchestrator/move/drain-order.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { shortName, stackOf } from '../rules/stack.ts';
import type { TrialOutcome } from './rules/trial.ts';
import { roomFacts } from '../../scheduler/fit-together.ts';
import { nodeMatcher } from '../../specs/nodes/constraint.ts';
import type { NodeRow, ServiceRow } from '../../store/rows.ts';
import { homeKey } from '../../store/tables/volumes.ts';
import { followersOf, type Follower } from '../../volumes/placement/group-decider.ts';
import type { Member } from '../../volumes/rules/groups/group-member.ts';
import {
  placeOfGroup,
  type GroupFacts,
  type GroupPlace,
} from '../../volumes/rules/groups/group-node.ts';
import { splitsOf } from '../../volumes/rules/groups/group-splits.ts';
import { groupsAmong, sharedLinks } from '../../volumes/rules/groups/groups.ts';
import type { PlanDraft } from './draft.ts';
import type { ServicePlan } from './service.ts';
import { checkUnlinked } from './links.ts';

export interface GroupPlan {
  readonly groups: readonly PlannedGroup[];
  /** The node that each service must fit, by id. */
  readonly nodes: ReadonlyMap<string, NodeRow>;
  /** Gives a service's plan its group's node, and the downtime of its move. */
  readonly complete: (service: ServicePlan) => ServicePlan;
}

/** @param outcomes of a trial without groups, which has found the data that has no home yet */
export function planGroups(
  draft: PlanDraft,
  planned: readonly ServicePlan[],
  outcomes: ReadonlyMap<string, TrialOutcome>,
): GroupPlan {
  const { view } = draft;
  const rows = planned.flatMap(({ id }) => view.service(asId<'service'>(id)) ?? []);
  for (const row of rows) checkUnlinked(draft, row);
  const eligible = new Map(planned.map(({ id, name }) => [id, outcomes.get(name)?.eligible]));
  const places = groupsAmong(view, rows).map((services) =>
    placeOfGroup(view, services, {
      ...roomFacts(view),
      allows: ({ id }, node) => eligible.get(id)?.includes(node.id) !== false,
      preferences: preferencesOf(
        draft,
        planned.filter(({ id }) => services.some((one) => one.id === id)),
      ),
    }),
  );
  const nodes = new Map(places.flatMap((place) => [...place.nodes]));
  const told = places.filter(({ members }) =>
    members.every(({ service }) => !service.current.spec.oneOff),
  );
  // A service that gets new tasks anyway is not moved as well.
  const followers = told
    .flatMap((place) => followersOf(view, place))
    .filter(({ service }) => !planned.some(({ id, restarts }) => id === service.id && restarts));
  const downIds = new Set<string>();
  for (const follower of followers) {
    if (!follower.hasRoom) nodes.delete(follower.service.id);
    else if (warnOfMove(draft, follower)) downIds.add(follower.service.id);
  }
  const nodesOf = ({ service: { id }, pins }: Member): readonly string[] =>
    pins.length > 0 ? pins : [nodes.get(id)?.id ?? ''];
  for (const { service, isFatal, cause, remedy } of told.flatMap((one) =>
    splitsOf(view, one, nodesOf),
  ))
    (isFatal ? draft.errors : draft.warnings).push(noteOn(draft, service, `${cause}: ${remedy}`));
  const complete = (service: ServicePlan): ServicePlan => {
    const { id, spec, action } = service;
    if (spec.group === undefined || action === 'unchanged') return service;
    const node = places.find((place) => place.nodes.has(id) && place.node === nodes.get(id))?.node;
    const group = { ...spec.group, nodeId: node?.id ?? '' };
    return {
      ...service,
      spec: { ...spec, group },
      downtime: downIds.has(id) ? 'brief' : service.downtime,
    };
  };
  return { groups: told.flatMap((place) => shown(draft, { ...place, nodes })), nodes, complete };
}

/** A request for some services prefers a node that suits the rest of the project. */
function preferencesOf(
  { view, stack }: PlanDraft,
  planned: readonly ServicePlan[],
): NonNullable<GroupFacts['preferences']> {
  const volumes = new Set(planned.flatMap(({ groupFacts }) => groupFacts?.Volumes ?? []));
  const constraints = new Set(planned.flatMap(({ groupFacts }) => groupFacts?.Constraints ?? []));
  const matchers = [...constraints].map((text) => nodeMatcher([text]));
  const homes = ({ id }: NodeRow): readonly string[] =>
    view.rowsBy(Table.volumes, homeKey(id)).map((row) => row.id);
  return [
    (node) => matchers.filter((matches) => matches(node)).length,
    (node) => homes(node).filter((name) => volumes.has(name)).length,
    // The client does not know the volumes that images declare.
    (node) => homes(node).filter((name) => name.startsWith(`${stack}_`)).length,
  ];
}

/** Returns true if the service is down during its move. */
function warnOfMove(draft: PlanDraft, { service, node, tasks }: Follower): boolean {
  const stopsFirst = tasks.some((task) => whyStopsFirst(draft.view, task) !== undefined);
  const text = `moves to ${nodeName(node)} to join its group${stopsFirst ? ', and is down until it has started there' : ''}`;
  draft.warnings.push(noteOn(draft, service, text));
  return stopsFirst;
}

function noteOn(
  { stack }: PlanDraft,
  { current: { spec } }: ServiceRow,
  predicate: string,
): PlanNote {
  return stackOf(spec) === stack
    ? { Service: shortName(stack, spec), Message: `it ${predicate}` }
    : { Message: `the service ${spec.name} ${predicate}` };
}

function shown(
  { view, stack }: PlanDraft,
  { members, nodes }: GroupPlace,
): readonly PlannedGroup[] {
  const byNode = Map.groupBy(
    members.map(({ service }) => service),
    ({ id }) => nodes.get(id),
  );
  return [...byNode].flatMap(([node, services]) => {
    if (node === undefined || services.length < 2) return [];
    return {
      Services: services.map(({ current }) => shortName(stack, current.spec)),
      Node: nodeName(node),
      Reasons: [...new Set(sharedLinks(view, services).map(({ reason }) => reason))],
    };
  });
}
