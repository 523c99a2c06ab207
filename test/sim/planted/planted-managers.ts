import type { ClusterApi } from '../../../proto/ports/cluster-api.ts';
import type { RpcChannel } from '../../../common/ports/rpc.ts';
import type { ConsensusPort, FromConsensus } from '../../../manager/consensus/port.ts';
import { standardDeciders } from '../../../manager/deciders.ts';
import { createTask, putDesired } from '../../../manager/orchestrator/slot/drafts.ts';
import { slotIdOf, slotIn } from '../../../manager/orchestrator/slot/slot.ts';
import { placeholderId, type Decider, type Draft } from '../../../manager/store/decider.ts';
import { homeOf, putOp } from '../../../manager/store/ops.ts';
import type { StoreView } from '../../../manager/store/view.ts';
import { newNodeStatus, NodeState, TaskState } from '../../../proto/gen/objects.ts';
import { override } from './override.ts';
import type { PlantedBug } from './planted-bug.ts';
import { noPlantedParts } from './planted-parts.ts';

/**
 * A fault phase long enough that nodes have been healthy for a while when a leader is lost, in
 * virtual milliseconds.
 */
const longChaosMs = 60_000;
/** The index of the Raft entry that a planted bug makes one manager skip. */
const skippedEntry = 40;
/** A placeholder number for the id of a planted task, higher than any that a real decision uses. */
const sparePlaceholder = 1000;

/**
 * Deliberately planted manager bugs, mostly in multi-manager clusters, that the simulator must
 * find.
 */
export const plantedManagers: readonly PlantedBug[] = [
  {
    name: 'a manager that forgets a set which the others apply',
    invariants: ['R10', 'crash'],
    changes: { managers: 3 },
    parts: () => ({
      ...noPlantedParts,
      consensus: (port, index) => (index === 1 ? forgetsEntry(port) : port),
    }),
  },
  {
    name: 'a manager that takes itself for the leader',
    invariants: ['R1'],
    changes: { managers: 3 },
    parts: () => ({
      ...noPlantedParts,
      consensus: (port, index) => (index === 2 ? alwaysLeads(port) : port),
    }),
  },
  {
    name: 'a manager that gives its credit twice',
    invariants: ['R12'],
    parts: () => ({ ...noPlantedParts, consensus: doublesCredit }),
  },
  {
    name: 'managers that never hear who leads after the first one',
    invariants: ['L1'],
    faults: ['managerKill'],
    changes: { managers: 3, chaosMs: longChaosMs, faultEveryMs: 5000, faultMs: 2000 },
    parts: () => ({ ...noPlantedParts, consensus: hearsFirstLeader }),
  },
  {
    name: 'a new leader that takes all nodes for gone',
    invariants: ['D2'],
    faults: ['gracefulStop', 'demote'],
    changes: { managers: 3, chaosMs: longChaosMs, linkMs: 1, faultEveryMs: 5000, faultMs: 2000 },
    parts: () => ({ ...noPlantedParts, managerParts: { deciders: () => beginningWith(allDown) } }),
  },
  {
    name: 'a new leader that replaces a task which is well',
    invariants: ['T11'],
    faults: ['managerKill'],
    changes: { managers: 3, chaosMs: longChaosMs, faultEveryMs: 5000, faultMs: 2000 },
    parts: () => ({
      ...noPlantedParts,
      managerParts: { deciders: () => beginningWith(oneReplaced) },
    }),
  },
  {
    name: 'managers that answer and take sessions without asking whether they are up to date',
    invariants: ['S6', 'T10', 'API'],
    changes: { managers: 3, workers: 0, peerMs: 20 },
    parts: () => ({ ...noPlantedParts, consensus: answersBarriers }),
  },
  {
    name: 'managers that do not listen when they are told that the cluster was recovered without them',
    invariants: ['R11'],
    changes: { managers: 3, disasters: 1 },
    parts: () => ({ ...noPlantedParts, consensus: neverRemoved, channel: neverRecovered }),
  },
  {
    name: 'managers that take an update of a version which is not the last',
    invariants: ['S6'],
    changes: { managers: 3 },
    parts: () => ({ ...noPlantedParts, api: takesAnyVersion }),
  },
];

/**
 * Wraps a consensus port so that `change` can rewrite each message to the main thread, or drop it
 * by returning undefined.
 */
function saying(
  port: ConsensusPort,
  change: (message: FromConsensus) => FromConsensus | undefined,
): ConsensusPort {
  return override(port, {
    receive: (handler) => {
      port.receive((message) => {
        const said = change(message);
        if (said !== undefined) handler(said);
      });
    },
  });
}

function forgetsEntry(port: ConsensusPort): ConsensusPort {
  return saying(port, (message) => {
    if (message.kind !== 'committed') return message;
    const entries = message.entries.map((entry) =>
      entry.index === skippedEntry ? { ...entry, data: new Uint8Array() } : entry,
    );
    return { ...message, entries };
  });
}

function neverRemoved(port: ConsensusPort): ConsensusPort {
  return saying(port, (message) => (message.kind === 'removed' ? undefined : message));
}

/**
 * Planted bug: hides a forced cluster recovery from the node's session, through which the node
 * would otherwise learn of it.
 */
function neverRecovered(channel: RpcChannel): RpcChannel {
  return override(channel, {
    async *serverStream(method, request, options) {
      for await (const message of channel.serverStream(method, request, options))
        yield method.name.endsWith('/session')
          ? { ...message, clusterIncarnation: 1, node: undefined }
          : message;
    },
  });
}

function doublesCredit(port: ConsensusPort): ConsensusPort {
  return override(port, {
    post: (message) => {
      port.post(message);
      if (message.kind === 'credit') port.post(message);
    },
  });
}

function alwaysLeads(port: ConsensusPort): ConsensusPort {
  return saying(port, (message) =>
    message.kind === 'leadership' && message.leader !== undefined
      ? { ...message, self: true }
      : message,
  );
}

function hearsFirstLeader(port: ConsensusPort): ConsensusPort {
  return saying(port, (message) =>
    message.kind === 'leadership' && message.term > 1
      ? { ...message, leader: undefined, self: false }
      : message,
  );
}

/**
 * Builds the deciders for one leadership with a planted bug: the first decision also includes the
 * change sets from `mistake`.
 */
function beginningWith(mistake: (view: StoreView) => readonly Draft[]): readonly Decider[] {
  let isFirst = true;
  return standardDeciders().map((decider) =>
    override(decider, {
      decide: (view, key, now, budget) => {
        const decision = decider.decide(view, key, now, budget);
        if (!isFirst) return decision;
        isFirst = false;
        return { ...decision, sets: [...decision.sets, ...mistake(view)] };
      },
    }),
  );
}

function allDown(view: StoreView): readonly Draft[] {
  const ops = view.nodes().map(({ id, status }) => {
    const value = newNodeStatus({ ...status, state: NodeState.nodeDown });
    return putOp({ ...homeOf.nodeStatus, key: id }, { kind: 'nodeStatus', value });
  });
  return [{ reason: 'a new leader doubts', reads: [], claims: [], ops }];
}

/**
 * Planted bug: needlessly replaces one healthy task. It does so cleanly, so that the cluster still
 * converges.
 */
function oneReplaced(view: StoreView): readonly Draft[] {
  const task = [...view.tasks()].find(
    ({ desiredState, reportedState, revision, serviceId }) =>
      desiredState === TaskState.running &&
      reportedState === TaskState.running &&
      revision === view.service(serviceId)?.current,
  );
  const service = task && view.service(task.serviceId);
  if (task === undefined || service === undefined) return [];
  const { clusterMs } = view;
  const slot = slotIn(view, service.id, slotIdOf(task));
  const desired = { state: TaskState.ready, delaySinceMs: clusterMs };
  const ops = [
    putDesired(task, { state: TaskState.shutdown }),
    createTask({ id: placeholderId(sparePlaceholder), service, slot, clusterMs, desired }),
  ];
  return [{ reason: 'a new leader begins anew', reads: [], claims: [], ops }];
}

/** Planted bug: read barriers are answered at once, without consulting the leader. */
function answersBarriers(port: ConsensusPort): ConsensusPort {
  let index = 0;
  let hear: ((message: FromConsensus) => void) | undefined;
  return override(port, {
    receive: (handler) => {
      hear = handler;
      port.receive((message) => {
        if (message.kind === 'committed') index = message.entries.at(-1)?.index ?? index;
        if (message.kind === 'snapshotChunk') index = Math.max(index, message.index);
        handler(message);
      });
    },
    post: (message) => {
      if (message.kind !== 'readBarrier') {
        port.post(message);
        return;
      }
      const { requestId } = message;
      void Promise.resolve().then(() => hear?.({ kind: 'barrierDone', requestId, index }));
    },
  });
}

/**
 * Planted bug: service updates ignore the version, so two concurrent updates both succeed and the
 * last one wins.
 */
function takesAnyVersion(api: ClusterApi): ClusterApi {
  return override(api, {
    updateService: async (context, ref, _, spec, ...rest) => {
      const { meta } = await api.getService(context, ref);
      return await api.updateService(context, ref, meta.version, spec, ...rest);
    },
  });
}
