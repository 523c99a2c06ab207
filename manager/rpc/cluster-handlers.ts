import type { PeerIdentity } from '../../common/ports/identity.ts';
import type { RpcHandler, ServerCall } from '../../common/ports/rpc.ts';
import { ShoalError } from '../../common/pure/errors.ts';
import type { NodeId } from '../../common/pure/ids.ts';
import type { StateCheck } from '../../proto/gen/changeset.ts';
import {
  newMoveResponse,
  newSubmitResponse,
  newSubmittedSet,
  SubmitResult,
  type Observation,
  type SubmitRequest,
  type SubmitResponse,
} from '../../proto/gen/managers.ts';
import {
  certificatesHandlers,
  joiningHandlers,
  managersHandlers,
  nodesHandlers,
} from '../../proto/rpc/managers.ts';
import type { JoinService } from '../ca/join-service.ts';
import type { LogBroker } from '../logs/broker/log-broker.ts';
import type { DropReason, ForwardedOutcome } from '../proposer/port.ts';
import type { Proposer } from '../proposer/proposer.ts';
import type { MachineGate } from '../agents/dispatcher/machine-gate.ts';

export interface ClusterHandlersParts {
  readonly proposer: Pick<Proposer, 'submitForwarded'>;
  readonly appliedIndex: () => number;
  readonly joining: JoinService;
  readonly machines: Pick<MachineGate, 'requireHolder'>;
  readonly observe: (call: ServerCall) => AsyncIterable<Observation>;
  /** Streams this manager's state checksums to a peer, for the consistency check. */
  readonly compare: (call: ServerCall) => AsyncIterable<StateCheck>;
  readonly logs: Pick<LogBroker, 'readLogs' | 'orderLogs'>;
  /**
   * True if the store lists the node as a manager. A demoted node may still have a manager
   * certificate.
   */
  readonly isManager: (nodeId: NodeId) => boolean;
}

/**
 * The RPC handlers for calls between managers, for joining, for certificate renewal and for address
 * changes.
 */
export function clusterHandlers(parts: ClusterHandlersParts): readonly RpcHandler[] {
  const { joining, machines, observe, compare, logs } = parts;
  return [
    ...joiningHandlers({
      root: () => Promise.resolve(joining.root()),
      join: (request, { peer, signal }) => joining.join(request, peer, signal),
      reissue: (request, { signal }) => joining.reissue(request, signal),
    }),
    ...managersHandlers({
      submit: async (request, { peer, signal }) => {
        requireManager(parts, peer);
        return await submit(parts, request, signal);
      },
      observe: (_request, call) => {
        requireManager(parts, call.peer);
        return observe(call);
      },
      compare: (_request, call) => {
        requireManager(parts, call.peer);
        return compare(call);
      },
      readLogs: (_request, call) => {
        requireManager(parts, call.peer);
        return logs.readLogs(call);
      },
      orderLogs: async (request, call) => {
        requireManager(parts, call.peer);
        return await Promise.resolve(logs.orderLogs(request, call));
      },
    }),
    ...certificatesHandlers({
      renew: async (request, { peer, signal }) => {
        if (request.logLost || request.address !== '')
          machines.requireHolder(peer.nodeId, request.machineId);
        return await joining.renew(request, peer, signal);
      },
    }),
    ...nodesHandlers({
      move: async (request, { peer, signal }) => {
        machines.requireHolder(peer.nodeId, request.machineId);
        await joining.move(request, peer, signal);
        return newMoveResponse();
      },
    }),
  ];
}

/** @throws ShoalError `permissionDenied` unless the store lists the calling node as a manager */
function requireManager({ isManager }: ClusterHandlersParts, { nodeId }: PeerIdentity): void {
  if (isManager(nodeId)) return;
  throw new ShoalError('permissionDenied', 'the node is not a manager of this cluster', {
    fields: { nodeId },
  });
}

async function submit(
  { proposer, appliedIndex }: ClusterHandlersParts,
  request: SubmitRequest,
  signal: AbortSignal,
): Promise<SubmitResponse> {
  const outcomes = await proposer.submitForwarded(request, signal);
  return newSubmitResponse({
    sets: outcomes.map((outcome) => newSubmittedSet({ result: resultOf(outcome) })),
    index: appliedIndex(),
  });
}

const dropResults: Readonly<Record<DropReason, SubmitResult>> = {
  notLeader: SubmitResult.submitNotLeader,
  tooBusy: SubmitResult.submitTooBusy,
  diskFull: SubmitResult.submitDiskFull,
  stopping: SubmitResult.submitStopping,
};

function resultOf(outcome: ForwardedOutcome): SubmitResult {
  switch (outcome.kind) {
    case 'unfit':
      return SubmitResult.submitUnfit;
    case 'done':
    case 'refused':
      return SubmitResult.submitDecided;
    case 'dropped':
      return dropResults[outcome.reason];
    case 'unknown':
      return SubmitResult.submitUnknown;
  }
}
