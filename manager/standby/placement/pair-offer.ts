// Decides whether volumes can get a standby or grow, and on which two nodes. Plans, admission, the API and the label's decider share it.
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import { NodeAvailability, NodeRole, type ServiceSpec } from '../../../proto/gen/specs.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import { roomFacts, whyNotTogether } from '../../scheduler/fit-together.ts';
import { nodeName, nodeRef } from '../../specs/nodes/names.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { adoptionOf } from '../../volumes/rules/adoption.ts';
import { homeName, homeNode } from '../../volumes/rules/copies.ts';
import { groupNodeOf } from '../../volumes/rules/groups/group-node.ts';
import { usersOf } from '../../volumes/rules/groups/group-volumes.ts';
import { failedPairing, freeMinors, pairsMax, rowAt, type PairOffer } from '../rules/begin.ts';
import { standbyName, standbyNode } from '../rules/pairs.ts';
import { laterPairHold, unreportedPairHold } from '../rules/stray-hold.ts';
import {
  gapText,
  perNodeGap,
  volumeGap,
  reservedBytes,
  tiedNames,
  type Sizes,
} from '../rules/wanted.ts';
import { perNodeSlots, slotsBoundTo, volumeRow } from '../../volumes/rules/users.ts';
import { loadOf } from '../../volumes/placement/destination.ts';
import { whyImmovable } from '../../volumes/placement/eviction.ts';
import { refusalsText, whyExcluded } from './pair-refusals.ts';
import { pickStandby, whyNotStandby } from './standby-node.ts';
import { isRehearsal } from '../../store/cluster-restore.ts';
import { whyNoCopy } from '../rules/room.ts';

/** The fewest managers whose quorum survives the loss of one. */
export const managersMin = 3;

export interface PairRequest {
  /** Volumes that fail over together. */
  readonly names: readonly string[];
  readonly sizes: Sizes;
  /** Specs that are not stored yet, whose constraints both nodes must meet. */
  readonly specs?: readonly ServiceSpec[];
  /** The node on which a plan expects volumes that have no pair yet. */
  readonly home?: NodeRow | undefined;
  readonly standby?: NodeRow | undefined;
}

type Demand = PairRequest & Pick<PairOffer, 'added' | 'grown'>;

/** Divides the volumes of `sizes` that lack their standby or their size into those that fail over together. */
export function openGroups(view: StoreView, sizes: Sizes): readonly (readonly string[])[] {
  const groups: (readonly string[])[] = [];
  for (const [name, bytes] of sizes)
    if (bytes > reservedBytes(view, name) && !groups.some((group) => group.includes(name)))
      groups.push(tiedNames(view, [name]));
  return groups;
}

/** Returns the offer, or a sentence that names the volumes and the obstacle. */
export function offerPairs(view: StoreView, request: PairRequest): PairOffer | string {
  const open = [...request.sizes].filter(
    ([name, bytes]) => request.names.includes(name) && bytes > reservedBytes(view, name),
  );
  const added = new Map(open.filter(([name]) => reservedBytes(view, name) === 0));
  const grown = new Map(open.filter(([name]) => !added.has(name)));
  const demand = { ...request, added, grown };
  const nodes = (added.size > 0 ? whyNoPair(view, demand) : undefined) ?? nodesFor(view, demand);
  if (typeof nodes !== 'string') return { ...nodes, added, grown };
  const subject = `volume${open.length > 1 ? 's' : ''} ${open.map(([name]) => name).join(', ')}`;
  return `${subject} cannot ${added.size > 0 ? 'get a standby' : 'grow'}: ${nodes}`;
}

function whyNoPair(view: StoreView, { names, added, specs = [] }: Demand): string | undefined {
  if (isRehearsal(view)) return 'a rehearsal keeps its volumes plain';
  const { length } = view.nodes().filter(({ lifecycle }) => lifecycle.role === NodeRole.manager);
  if (length < managersMin)
    return `a failover needs ${managersMin} managers, and the cluster has ${length}: add managers with "shoal node promote"`;
  for (const name of names.filter((one) => reservedBytes(view, one) === 0)) {
    // A new pair would end the hold, and the service would start on the old data.
    const row = volumeRow(view, name);
    const hold = (row && laterPairHold(view, row)) ?? unreportedPairHold(view, name);
    if (hold !== undefined) return `${hold.reason}: ${hold.remedy}`;
    const [user] = added.has(name) ? [] : slotsBoundTo(view, name);
    if (user !== undefined) return gapText(volumeGap(view, user.service.current.spec, name));
    const apart = perNodeSlots(view, name)
      .map(({ service }) => service.current.spec)
      .find((spec) => !specs.some((next) => next.name === spec.name));
    if (apart !== undefined) return gapText(perNodeGap(apart, name));
  }
  return freeMinors(view).length < added.size
    ? `a cluster has at most ${pairsMax} standbys`
    : undefined;
}

type Nodes = Pick<PairOffer, 'home' | 'standby'>;

function nodesFor(view: StoreView, demand: Demand): Nodes | string {
  const rows = demand.names.flatMap((name) => volumeRow(view, name) ?? []);
  const [first] = rows;
  const other = rows.find(({ home }) => home.nodeId !== first?.home.nodeId);
  if (first !== undefined && other !== undefined)
    return `${first.id} is on ${homeName(view, first)}, but ${other.id} is on ${homeName(view, other)}: join them with "shoal volume move"`;
  const paired = rows.find(({ home }) => home.standby !== undefined);
  const stored = first && homeNode(view, first);
  if (first !== undefined && stored === undefined)
    return `the home, ${homeName(view, first)}, was removed`;
  const home = (paired ? stored : (demand.home ?? stored)) ?? firstHome(view, demand);
  if (typeof home === 'string') return home;
  const why = whyNotHome(view, demand, home);
  if (why !== undefined)
    return `on the home, ${nodeName(home)}: ${why}${moveAdvice(view, demand, rows, home)}`;
  const standby = paired ? presentStandby(view, demand, paired) : newStandby(view, demand, home);
  return typeof standby === 'string' ? standby : { home, standby };
}

/** The other way out for plain volumes whose home lacks DRBD, if two other nodes fit. */
function moveAdvice(
  view: StoreView,
  demand: Demand,
  rows: readonly VolumeRow[],
  home: NodeRow,
): string {
  const [first] = rows;
  if (first === undefined || !home.status.description?.standby?.error) return '';
  if (rows.some((row) => row.home.standby !== undefined)) return '';
  const sizes = [...demand.added.values()];
  const [target, second] = view
    .nodes()
    .filter(
      (node) =>
        (whyNotStandby(view, rows, sizes, node) ?? whyExcluded(demand.specs, node)) === undefined,
    );
  if (target === undefined || second === undefined) return '';
  return `; or first move the data to a node that has DRBD, with "shoal volume move ${shellQuote(first.id)} ${nodeRef(view, target)}"`;
}

function bytesOf(view: StoreView, { added, grown }: Demand): number {
  return [...added, ...grown].reduce((sum, [id, size]) => sum + size - reservedBytes(view, id), 0);
}

function whyNotHome(view: StoreView, demand: Demand, node: NodeRow): string | undefined {
  const why = whyNoCopy(view, node, bytesOf(view, demand));
  if (why !== undefined || demand.added.size === 0) return why;
  if (node.spec.availability !== NodeAvailability.active) return 'it is drained or paused';
  const volumes = demand.names.map((name) => volumeRow(view, name) ?? rowAt(view, name, node));
  return whyImmovable({ view, volumes, node });
}

/** The node that has the data or the placement group, or else the least busy one that fits. */
function firstHome(view: StoreView, demand: Demand): NodeRow | string {
  for (const name of demand.names) {
    const adoption = adoptionOf(view, name);
    if ('node' in adoption) return adoption.node;
    if (adoption.kind === 'choose')
      return `${name} ${adoption.why}: choose a copy with "shoal volume adopt"`;
  }
  const judged = view.nodes().map((node) => {
    const users = usersOf(view, rowsAt(view, demand, node));
    const why =
      whyNotHome(view, demand, node) ??
      whyExcluded(demand.specs, node) ??
      whyNotTogether(view, users, node);
    const hasGroup = users.some((one) => groupNodeOf(view, one, roomFacts(view))?.id === node.id);
    return { node, why, users, rank: hasGroup ? -1 : loadOf(view, node) };
  });
  const fitting = judged.filter(({ why }) => why === undefined);
  const [best] = fitting.toSorted((left, right) => left.rank - right.rank);
  const stored = judged[0]?.users.map(({ current }) => current.spec) ?? [];
  return (
    best?.node ?? `no node fits; ${refusalsText(judged, [...(demand.specs ?? []), ...stored])}`
  );
}

function rowsAt(view: StoreView, { names }: Demand, node: NodeRow): readonly VolumeRow[] {
  return names.map((name) => rowAt(view, name, node));
}

function presentStandby(view: StoreView, demand: Demand, paired: VolumeRow): NodeRow | string {
  const node = standbyNode(view, paired);
  const name = standbyName(view, paired);
  if (node === undefined) return `the standby's node, ${name}, was removed`;
  if ((demand.standby ?? node).id !== node.id)
    return `a service also uses ${paired.id}, whose standby is on ${name}`;
  const why = whyNoCopy(view, node, bytesOf(view, demand));
  return why === undefined ? node : `on the standby, ${name}: ${why}`;
}

function newStandby(view: StoreView, demand: Demand, home: NodeRow): NodeRow | string {
  const { standby, specs } = demand;
  const volumes = rowsAt(view, demand, home);
  const sizes = [...demand.added.values()];
  if (standby !== undefined) {
    const why = whyNotStandby(view, volumes, sizes, standby);
    return why === undefined ? standby : `on ${nodeName(standby)}: ${why}`;
  }
  const pick = (without: readonly string[]): NodeRow | string =>
    pickStandby(view, volumes, sizes, (node) =>
      without.includes(node.id) ? 'an attempt has failed there' : whyExcluded(specs, node),
    );
  const avoided = volumes.flatMap((row) => failedPairing(row)?.failedNodeIds ?? []);
  const fresh = pick(avoided);
  return typeof fresh === 'string' && avoided.length > 0 ? pick([]) : fresh;
}

/** The timeline's reason for carrying out an offer. */
export function offerReason({ added, grown, standby }: PairOffer): string {
  return added.size > 0
    ? reasonWith('standby add', `${[...added.keys()].join(', ')} on ${nodeName(standby)}`)
    : reasonWith('standby grow', [...grown.keys()].join(', '));
}
