import type { Clock } from '../../common/ports/clock.ts';
import type { RpcChannel } from '../../common/ports/rpc.ts';
import { isShoalError } from '../../common/pure/errors.ts';
import type { NodeId } from '../../common/pure/ids.ts';
import { newAwaitChallengeRequest } from '../../proto/gen/certificates.ts';
import { NodeState } from '../../proto/gen/objects.ts';
import { challengeChecksClient } from '../../proto/rpc/certificates.ts';
import type { NodeRow } from '../store/rows.ts';
import type { StoreView } from '../store/view.ts';
import type { AwaitChallenge } from './acme-order.ts';

/** How long an ACME order waits for a node to confirm that it answers the challenge. */
export const acmeChallengeMs = 60_000;

const callMs = 5000;
const retryMs = 250;

interface BarrierParts {
  readonly view: () => StoreView;
  readonly channelTo: (nodeId: NodeId) => RpcChannel;
  readonly clock: Clock;
}

/**
 * The CA may ask any node, so an order waits for all that are not down. It waits at most `acmeChallengeMs`, so that one broken node
 * cannot make every certificate expire.
 */
export function challengeBarrier({ view, channelTo, clock }: BarrierParts): AwaitChallenge {
  return async (challenge, signal) => {
    const request = newAwaitChallengeRequest(challenge);
    const confirmed = new Set<NodeId>();
    const ask = async ({ id }: NodeRow): Promise<void> => {
      try {
        const client = challengeChecksClient(channelTo(id));
        await client.awaitChallenge(request, { signal, deadlineMs: callMs });
        confirmed.add(id);
      } catch (error) {
        if (!isShoalError(error) || signal.aborted) throw error;
      }
    };
    const missing = (): NodeRow[] =>
      view()
        .nodes()
        .filter((node) => servesRoutes(node) && !confirmed.has(node.id));
    const endMs = clock.nowMs() + acmeChallengeMs;
    for (;;) {
      await Promise.all(missing().map(ask));
      const names = missing().map(({ id, status }) => status.description?.hostname || id);
      if (names.length === 0 || clock.nowMs() >= endMs) return names;
      await clock.sleep(retryMs, signal);
    }
  };
}

function servesRoutes({ status }: NodeRow): boolean {
  return status.state !== NodeState.nodeDown && status.description !== undefined;
}
