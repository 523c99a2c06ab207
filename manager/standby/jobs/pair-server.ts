import type { ServerCall } from '../../../common/ports/rpc.ts';
import { equalBytes } from '../../../common/pure/text/bytes.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import type { NodeId } from '../../../common/pure/ids.ts';
import { Wakeup } from '../../../common/run/wakeup.ts';
import { Table } from '../../../proto/gen/objects.ts';
import {
  encodePairList,
  newChangePairsResponse,
  newPair,
  newPairList,
  PairChange,
  type ChangePairsRequest,
  type ChangePairsResponse,
  type PairList,
  type WatchPairsRequest,
} from '../../../proto/gen/standby.ts';
import type { StandbysServer } from '../../../proto/rpc/standby.ts';
import { hasQuorum } from '../../leader/jobs.ts';
import { healthOf } from '../../lifecycle/node-health.ts';
import { clusterNowMs } from '../../store/cluster-time.ts';
import type { NodeRow } from '../../store/rows.ts';
import { submitAnyway } from '../../proposer/submit.ts';
import type { StoreEvent } from '../../store/events.ts';
import { whyNoTakeover } from '../placement/takeover.ts';
import { volumeRow } from '../../volumes/rules/users.ts';
import { homeNode } from '../../volumes/rules/copies.ts';
import { pairReportOf, standbyGroup, standbyNode } from '../rules/pairs.ts';
import { changePairs } from '../rules/transitions.ts';
import { pairsOn } from '../rules/room.ts';
import { deadlines } from '../../deadlines.ts';
import { nodeIs } from '../../store/node-status.ts';
import type { LeaderJobParts } from '../../leader/leader-writer.ts';

/** How often a watch reads the groups again, which also depend on tasks, and checks the quorum while a home is down. */
const pollMs = 2000;
/** A longer gap between two proofs of the quorum counts as an outage of the managers. */
const quorumGapMs = 10_000;

/** The time during which a node was down and this manager had a quorum. */
interface Absence {
  readonly statusVersion: number;
  readonly wasSuspect: boolean;
  readonly sinceMs: number;
  readonly untilMs: number;
}

/** The `Standbys` RPCs. A follower serves them too. A node sees and changes only its own pairs. */
export class PairServer implements StandbysServer {
  readonly #parts: LeaderJobParts;
  readonly #absences = new Map<string, Absence>();

  constructor(parts: LeaderJobParts) {
    this.#parts = parts;
  }

  async *watchPairs(_: WatchPairsRequest, { peer, signal }: ServerCall): AsyncIterable<PairList> {
    const { proposer, subscribe, clock } = this.#parts;
    await proposer.barrier(signal);
    const changed = new Wakeup();
    let nodeIds: ReadonlySet<string | undefined> = new Set();
    const concerns = (event: StoreEvent): boolean => {
      if (event.table !== Table.volumes)
        return event.table === Table.nodes && nodeIds.has(event.key);
      return (event.before?.home.standby ?? event.after?.home.standby) !== undefined;
    };
    const wake = (): void => changed.notify();
    using _watch = { [Symbol.dispose]: subscribe((all) => all.some(concerns) && wake(), wake) };
    let sent: Uint8Array | undefined;
    for (let pollAtMs = 0; !signal.aborted;) {
      const list = this.#listOf(peer.nodeId);
      const { pairs } = list;
      nodeIds = new Set(pairs.flatMap(({ home }) => [home?.nodeId, home?.standby?.nodeId]));
      const content = encodePairList({ ...list, index: 0 });
      if (sent === undefined || !equalBytes(sent, content)) yield list;
      sent = content;
      const durationMs = pollAtMs - clock.nowMs();
      if (pairs.length === 0) await changed.wait(signal);
      else if (durationMs > 0) await changed.waitUpTo({ clock, durationMs, signal });
      else {
        await this.#noteAbsences(peer.nodeId, signal);
        pollAtMs = clock.nowMs() + pollMs;
      }
    }
  }

  async changePairs(request: ChangePairsRequest, call: ServerCall): Promise<ChangePairsResponse> {
    const { nodeId } = call.peer;
    const context = { actor: { kind: 'node', nodeId }, traceId: '', signal: call.signal } as const;
    let refusal = '';
    try {
      await submitAnyway(this.#parts, context, (view) => {
        this.#requireMember(nodeId);
        const nowMs = clusterNowMs(view, this.#parts.clock.wallMs());
        const draft = changePairs(view, nodeId, request, nowMs);
        if ('refusal' in draft) throw new ShoalError('outOfSequence', draft.refusal);
        const row = volumeRow(view, request.pairs[0]?.name ?? '');
        // Once the standby has cut the link, a refusal would help no service.
        const bar = row && request.change === PairChange.pairPrepare && whyNoTakeover(view, row);
        if (bar) throw new ShoalError('outOfSequence', bar.why);
        // The preconditions do not cover the services, which decide what is promoted together.
        return { ...draft, result: undefined, needsFreshView: true };
      });
    } catch (error) {
      if (!isShoalError(error, 'outOfSequence')) throw error;
      refusal = error.message;
    }
    return newChangePairsResponse({ refusal, list: this.#listOf(nodeId) });
  }

  #requireMember(nodeId: NodeId): void {
    if (this.#parts.proposer.view.node(nodeId) === undefined)
      throw new ShoalError('notFound', 'the node is not a member of the cluster');
  }

  #listOf(nodeId: NodeId): PairList {
    this.#requireMember(nodeId);
    const { view } = this.#parts.proposer;
    const pairs = pairsOn(view, nodeId).map((row) => {
      const home = homeNode(view, row);
      const isHome = row.home.nodeId === nodeId;
      const absence = this.#absenceOf(row.home.nodeId, home);
      return newPair({
        name: row.id,
        home: row.home,
        group: standbyGroup(view, row).map(({ id }) => id),
        isHomeAbandoned:
          !isHome && !!absence && absence.untilMs - absence.sinceMs >= deadlines.homeDownMs,
        isTakeoverBarred: !isHome && whyNoTakeover(view, row) !== undefined,
        peer: pairReportOf(isHome ? standbyNode(view, row) : home, row),
      });
    });
    return newPairList({ pairs, index: view.revision });
  }

  /** Undefined if the node has reported since, or if the quorum was in doubt. */
  #absenceOf(nodeId: string, node: NodeRow | undefined): Absence | undefined {
    const absence = this.#absences.get(nodeId);
    if (absence === undefined) return undefined;
    const wasGivenUp = absence.wasSuspect && healthOf(node) === 'down';
    if (absence.statusVersion !== (node?.statusVersion ?? 0) && !wasGivenUp) return undefined;
    return this.#parts.clock.nowMs() - absence.untilMs <= quorumGapMs ? absence : undefined;
  }

  async #noteAbsences(nodeId: NodeId, signal: AbortSignal): Promise<void> {
    const { proposer, clock } = this.#parts;
    const lost = pairsOn(proposer.view, nodeId)
      .map((row) => ({ id: row.home.nodeId, node: homeNode(proposer.view, row) }))
      .filter(({ node }) => nodeIs(node, 'suspect', 'down'));
    if (lost.length === 0 || !(await hasQuorum(this.#parts, signal))) return;
    const untilMs = clock.nowMs();
    for (const { id, node } of lost) {
      const statusVersion = node?.statusVersion ?? 0;
      const sinceMs = this.#absenceOf(id, node)?.sinceMs ?? untilMs;
      this.#absences.set(id, {
        statusVersion,
        wasSuspect: healthOf(node) === 'suspect',
        sinceMs,
        untilMs,
      });
    }
  }
}
