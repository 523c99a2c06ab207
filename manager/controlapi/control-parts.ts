import type { SubmitParts } from '../proposer/submit.ts';
import { clusterNowMs } from '../store/cluster-time.ts';
import type { CaParts } from './cluster/ca-update.ts';
import type { NodeAccess, NodeChannels } from '../leader/node-step.ts';
import type { StreamOpener } from '../../common/ports/streams.ts';

/** What the use cases of the API have in common. */
export interface ControlParts extends SubmitParts, NodeChannels, StreamOpener {
  /** This manager's node. */
  readonly nodeId?: string;
  /** Returns the id of the leader as this manager knows it, or an empty string if there is none. */
  readonly leaderNodeId: () => string;
  readonly ca: CaParts;
  readonly wallMs: () => number;
  /** Secrets, tokens and other objects have ids of the same format. */
  readonly newServiceId: () => string;
}

/** The cluster's time. */
export function nowMsOf({ proposer, wallMs }: ControlParts): number {
  return clusterNowMs(proposer.view, wallMs());
}

/** What a request needs in order to ask the nodes. */
export function nodesOf(
  { proposer, ca, channelTo }: ControlParts,
  { signal }: { readonly signal: AbortSignal },
): NodeAccess & Pick<CaParts, 'clock'> {
  return { view: proposer.view, clock: ca.clock, channelTo, signal };
}
