import type { Clock } from '../../../common/ports/clock.ts';
import type { RpcChannel } from '../../../common/ports/rpc.ts';
import type { NodeId, ServiceId } from '../../../common/pure/ids.ts';
import { Wakeup } from '../../../common/run/wakeup.ts';
import { NodeState, Table } from '../../../proto/gen/objects.ts';
import type { StoreEvent } from '../../store/events.ts';
import type { ServiceRow } from '../../store/rows.ts';
import { isUp } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';

/** Time that a manager waits for each node's report. */
export const usageReportMs = 5_000;

export interface ServicePollParts {
  readonly view: () => StoreView;
  readonly subscribe: (handler: (events: readonly StoreEvent[]) => void) => () => void;
  readonly channelTo: (nodeId: NodeId) => RpcChannel;
  readonly clock: Clock;
}

interface ServicePoll<Answer> {
  readonly selects: (service: ServiceRow) => boolean;
  readonly pauseMs: number;
  readonly ask: (node: RpcChannel, serviceIds: readonly ServiceId[]) => Promise<Answer>;
  /** Receives, for each selected service, the answers of its nodes. */
  readonly take: (answers: ReadonlyMap<ServiceId, readonly Answer[]>) => void;
}

/** Asks the nodes that run the selected services in rounds, until `signal` aborts. It sleeps while no service is selected. */
export async function pollServices<Answer>(
  parts: ServicePollParts,
  poll: ServicePoll<Answer>,
  signal: AbortSignal,
): Promise<void> {
  const { view, subscribe, clock } = parts;
  const selects = (row: ServiceRow | undefined): boolean => row !== undefined && poll.selects(row);
  const ids = new Set([...view().eachService()].filter(selects).map(({ id }) => id));
  const added = new Wakeup();
  const unsubscribe = subscribe((events) => {
    for (const event of events) {
      if (event.table !== Table.services || !event.after || !selects(event.after)) continue;
      ids.add(event.after.id);
      added.notify();
    }
  });
  try {
    while (!signal.aborted) {
      for (const id of ids) if (!selects(view().service(id))) ids.delete(id);
      poll.take(await round(parts, poll, [...ids]));
      if (ids.size === 0) await added.wait(signal);
      else await clock.sleep(poll.pauseMs, signal).catch(() => undefined);
    }
  } finally {
    unsubscribe();
  }
}

async function round<Answer>(
  { view, channelTo }: ServicePollParts,
  { ask }: ServicePoll<Answer>,
  ids: readonly ServiceId[],
): Promise<ReadonlyMap<ServiceId, readonly Answer[]>> {
  const calls = new Map<NodeId, Promise<Answer>>();
  const answerOf = (nodeId: NodeId): Promise<Answer> => {
    return calls.getOrInsertComputed(nodeId, () => ask(channelTo(nodeId), ids));
  };
  const answers = ids.map(
    async (id) => [id, await Promise.all(nodesOf(view(), id).map(answerOf))] as const,
  );
  return new Map(await Promise.all(answers));
}

/** The nodes that are not down and run a task of the service. */
function nodesOf(view: StoreView, serviceId: ServiceId): readonly NodeId[] {
  const running = view.tasksOfService(serviceId).filter(isUp);
  return [...new Set(running.map(({ nodeId }) => nodeId))].filter(
    (id) => (view.node(id)?.status.state ?? NodeState.nodeDown) !== NodeState.nodeDown,
  );
}
