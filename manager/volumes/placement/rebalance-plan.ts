import { mapInSteps, runSteps, type Steps } from '../../../common/pure/steps.ts';
import { newPlannedMove, type PlannedMove } from '../../../proto/gen/objects.ts';
import { isRebalancing, whyUnsettled } from '../../orchestrator/rebalance/movable.ts';
import type { SpreadPlanner } from '../../orchestrator/rebalance/rebalance.ts';
import { NodeIndex } from '../../scheduler/node-index.ts';
import { PlannedNodes, ServiceSpread, type SpreadMove } from '../../scheduler/service-spread.ts';
import type { NodeRow, ServiceRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import type { PinnedView } from './pinned-view.ts';
import { whyNeverMoved } from '../../lifecycle/overlap.ts';

/** Moves in one rebalance. The plans of all its services must fit one change set. */
const maxRebalanceMoves = 400;

export interface RebalancePlan {
  /** The moves of each service that has any. */
  readonly moves: ReadonlyMap<ServiceRow, readonly PlannedMove[]>;
  /** Why services stay as they are although their spread could be more even. */
  readonly notMoved: ReadonlyMap<ServiceRow, string>;
  /** Number of desired tasks on each node, before and after the moves. */
  readonly nodes: readonly {
    readonly node: NodeRow;
    readonly before: number;
    readonly after: number;
  }[];
}

/**
 * Plans a rebalance. It first evens out each service's own spread, always from the fullest node to
 * the emptiest, which takes the fewest moves. It then evens out the nodes' total task counts with
 * moves that leave each service's spread as even as it is.
 *
 * @param named the services to move, or undefined for all. A named service that cannot be moved is
 *   always listed in `notMoved`.
 */
export function* planRebalance(
  view: PinnedView,
  clusterMs: number,
  named?: readonly ServiceRow[],
): Steps<RebalancePlan> {
  const index = new NodeIndex();
  yield* index.restart(view);
  const nodes = new PlannedNodes(view, index, clusterMs);
  const services = named ?? view.services().filter(isReplicated);
  const spreads = yield* mapInSteps(services, (service) => ({
    spread: new ServiceSpread(nodes, service),
    reason: whyNotMoved(view, service),
  }));
  const movable = spreads.filter(({ reason }) => reason === undefined).map(({ spread }) => spread);
  const moves = new Moves();
  for (const spread of movable) yield* evenOut(spread, moves, (node) => spread.fits(node));
  // The task counts are about to change while another rebalance runs.
  if (!view.services().some(isRebalancing)) yield* evenOutTotals(nodes, movable, moves);
  const notMoved = new Map<ServiceRow, string>();
  for (const { spread, reason } of spreads) {
    const isShown =
      reason !== undefined && (named !== undefined || (yield* wouldMove(nodes, spread)));
    const why = isShown ? reason : reason === undefined && whyStillUneven(spread);
    if (why) notMoved.set(spread.service, why);
    yield;
  }
  return {
    moves: moves.byService,
    notMoved,
    nodes: nodes.rows.map((node) => ({
      node,
      before: nodes.index.loadOf(node.id).tasks,
      after: nodes.tasksOn(node.id),
    })),
  };
}

/**
 * Returns the planner for `shoal.rebalance=auto`, which evens out only the service's own spread.
 *
 * @param shared the scheduler's index, which saves building one for each plan
 */
export function spreadPlanner(shared?: NodeIndex): SpreadPlanner {
  return (view, service, { targets, clusterMs }) => {
    const index = shared?.covers(view) === true ? shared : NodeIndex.of(view);
    const spread = new ServiceSpread(new PlannedNodes(view, index, clusterMs), service);
    const moves = new Moves();
    runSteps(evenOut(spread, moves, (node) => targets.has(node.id) && spread.fits(node)));
    return moves.byService.get(service) ?? [];
  };
}

/** Collects the moves of a plan, up to the limit. */
class Moves {
  readonly byService = new Map<ServiceRow, PlannedMove[]>();
  #count = 0;

  /** Applies the move. Returns false if there is none or the plan is full. */
  add(spread: ServiceSpread, move: SpreadMove | undefined): boolean {
    if (move === undefined || this.isFull) return false;
    spread.apply(move);
    const { id: taskId, slot, nodeId: fromNodeId } = move.task;
    const planned = newPlannedMove({ taskId, slot, fromNodeId, toNodeId: move.to.id });
    this.byService.getOrInsert(spread.service, []).push(planned);
    this.#count += 1;
    return true;
  }

  get isFull(): boolean {
    return this.#count >= maxRebalanceMoves;
  }
}

function isReplicated({ current }: ServiceRow): boolean {
  return current.spec.mode?.mode?.kind === 'replicated';
}

function whyNotMoved(view: StoreView, service: ServiceRow): string | undefined {
  if (isRebalancing(service)) return 'rebalance in progress';
  return whyNeverMoved(view, service) ?? whyUnsettled(view, service);
}

function* evenOut(
  spread: ServiceSpread,
  moves: Moves,
  accepts: (node: NodeRow) => boolean,
): Steps<void> {
  do yield;
  while (moves.add(spread, spread.bestMove({ accepts })));
}

/** Takes tasks from the fullest node, until none of its tasks has a better place, and so on. */
function* evenOutTotals(
  nodes: PlannedNodes,
  spreads: readonly ServiceSpread[],
  moves: Moves,
): Steps<void> {
  const open = new Map<NodeRow, Targets[]>();
  for (const spread of spreads) {
    const targets = lighterNodes(nodes, spread);
    for (const node of spread.sources) open.getOrInsert(node, []).push(targets);
    yield;
  }
  while (open.size > 0 && !moves.isFull) {
    const from = [...open.keys()].reduce((most, node) =>
      nodes.tasksOn(node.id) > nodes.tasksOn(most.id) ? node : most,
    );
    const isMoved = yield* someInSteps(open.get(from) ?? [], (targets) =>
      moves.add(targets.spread, lighterPlace(nodes, targets, from)),
    );
    if (!isMoved) open.delete(from);
  }
}

function* someInSteps<Item>(items: Iterable<Item>, test: (item: Item) => boolean): Steps<boolean> {
  for (const item of items) {
    yield;
    if (test(item)) return true;
  }
  return false;
}

/** The nodes to which a task of one service could move to even out the total task counts. */
interface Targets {
  readonly spread: ServiceSpread;
  readonly among: readonly NodeRow[];
}

/**
 * Finds the nodes with room that have at least two tasks fewer than one of the service's nodes, so
 * that the search for each task need not pass over all nodes. Later moves add no such node, because
 * they take tasks only from the fullest.
 */
function lighterNodes(nodes: PlannedNodes, spread: ServiceSpread): Targets {
  const most = [...spread.sources].reduce((max, { id }) => Math.max(max, nodes.tasksOn(id)), 0);
  const among = nodes.rows.filter((node) => nodes.tasksOn(node.id) < most - 1 && spread.fits(node));
  return { spread, among };
}

function lighterPlace(
  nodes: PlannedNodes,
  { spread, among }: Targets,
  from: NodeRow,
): SpreadMove | undefined {
  const below = nodes.tasksOn(from.id) - 1;
  const accepts = (node: NodeRow): boolean => nodes.tasksOn(node.id) < below && spread.fits(node);
  return spread.bestMove({ from, among, accepts });
}

function* wouldMove(nodes: PlannedNodes, spread: ServiceSpread): Steps<boolean> {
  if (spread.bestMove({ accepts: (node) => spread.fits(node) }) !== undefined) return true;
  const targets = lighterNodes(nodes, spread);
  return yield* someInSteps(
    spread.sources,
    (from) => lighterPlace(nodes, targets, from) !== undefined,
  );
}

function whyStillUneven(spread: ServiceSpread): string | undefined {
  const move = spread.bestMove({ accepts: (node) => spread.fitsEmpty(node) });
  if (move === undefined) return undefined;
  if (!spread.fits(move.to)) return spread.explain(move.to);
  return 'more moves are possible: rebalance again afterwards';
}
