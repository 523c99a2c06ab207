import type { RequestContext } from '../../../common/ports/api-call.ts';
import type { MoveApi } from '../../../proto/ports/move-api.ts';
import type { Steps } from '../../../common/pure/steps.ts';
import { Slicer } from '../../../common/run/slicer.ts';
import type { DrainedTask, RebalanceMove, RebalanceReport } from '../../../proto/http/moves.ts';
import { putPlan, readRebalance } from '../../orchestrator/rebalance/rebalance-ops.ts';
import { PinnedView } from '../../volumes/placement/pinned-view.ts';
import { planRebalance } from '../../volumes/placement/rebalance-plan.ts';
import { clusterNowMs } from '../../store/cluster-time.ts';
import type { StoreView } from '../../store/view.ts';
import { drainedTasks, moveViews, rebalanceReport } from './move-views.ts';
import { findNode } from '../nodes/node.ts';
import { findService } from '../services/service.ts';
import { submitChange, type Change } from '../../proposer/submit.ts';
import { freshView } from '../fresh-view.ts';
import type { ControlParts } from '../control-parts.ts';

/** The use cases of drains and rebalances on one manager. */
export class MoveControl implements MoveApi {
  readonly #parts: ControlParts;
  readonly #slicer: Slicer;

  constructor(parts: ControlParts) {
    this.#parts = parts;
    this.#slicer = new Slicer(parts.ca.clock);
  }

  async drainProgress(context: RequestContext, nodeRef: string): Promise<readonly DrainedTask[]> {
    const view = await freshView(this.#parts, context);
    return drainedTasks(view, findNode(view, nodeRef));
  }

  async planRebalance(context: RequestContext, refs: readonly string[]): Promise<RebalanceReport> {
    const steps = rebalanceChange(await freshView(this.#parts, context), refs, this.#wallMs());
    return (await this.#slicer.run(steps, context.signal)).result;
  }

  async rebalance(context: RequestContext, refs: readonly string[]): Promise<RebalanceReport> {
    await freshView(this.#parts, context);
    return submitChange(this.#parts, context, (view) =>
      this.#slicer.run(rebalanceChange(view, refs, this.#wallMs()), context.signal),
    );
  }

  async rebalanceProgress(context: RequestContext): Promise<readonly RebalanceMove[]> {
    const view = await freshView(this.#parts, context);
    return view.services().flatMap((row) => moveViews(view, row, row.rebalance?.moves ?? []));
  }

  #wallMs(): number {
    return Math.floor(this.#parts.ca.clock.wallMs());
  }
}

/**
 * Builds the change that stores the plans of a rebalance. A plan need not be current when it is
 * stored, because the rebalance decider checks each move again before it starts.
 *
 * @throws ShoalError `notFound`, `ambiguous`
 */
export function* rebalanceChange(
  live: StoreView,
  refs: readonly string[],
  wallMs: number,
): Steps<Change<RebalanceReport>> {
  const view = new PinnedView(live);
  const named = [...new Set(refs.map((ref) => findService(view, ref)))];
  const clusterMs = clusterNowMs(view, wallMs);
  const plan = yield* planRebalance(view, clusterMs, named.length === 0 ? undefined : named);
  return {
    reason: 'rebalance',
    reads: [...plan.moves.keys()].flatMap(readRebalance),
    claims: [],
    ops: [...plan.moves].map(([service, moves]) => putPlan(service, moves, clusterMs)),
    result: rebalanceReport(view, plan),
  };
}
