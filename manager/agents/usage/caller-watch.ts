import type { RpcChannel } from '../../../common/ports/rpc.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import type { ServiceId } from '../../../common/pure/ids.ts';
import { newReportCallersRequest } from '../../../proto/gen/usage.ts';
import { callerReportsClient } from '../../../proto/rpc/usage.ts';
import { maySleepOnCallers } from '../../orchestrator/scale/sleep.ts';
import { isAsleep } from '../../store/replicas.ts';
import { pollServices, usageReportMs, type ServicePollParts } from './service-poll.ts';

/** Pause between two rounds. The kernel remembers a connection that was reset for 10 s. */
const pauseMs = 5_000;

/** Asks on the leader whether other containers connect to the services that scale to zero and are awake. */
export class CallerWatch {
  readonly #parts: ServicePollParts;
  #quietSinceMs = new Map<ServiceId, number>();
  #askedMs = 0;

  constructor(parts: ServicePollParts) {
    this.#parts = parts;
  }

  /** For how long the service had been without such a connection at the last round. A node that does not answer may have one. */
  quietMs(serviceId: ServiceId): number {
    return this.#askedMs - (this.#quietSinceMs.get(serviceId) ?? this.#askedMs);
  }

  /** Asks until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    try {
      await pollServices(
        this.#parts,
        {
          selects: (row) => maySleepOnCallers(row) && !isAsleep(row),
          pauseMs,
          ask: (node, ids) => calledOn(node, ids, signal),
          take: (answers) => {
            this.#take(answers);
          },
        },
        signal,
      );
    } finally {
      this.#quietSinceMs = new Map();
    }
  }

  #take(answers: ReadonlyMap<ServiceId, readonly (readonly string[])[]>): void {
    const nowMs = (this.#askedMs = this.#parts.clock.nowMs());
    this.#quietSinceMs = new Map(
      [...answers].map(([id, nodes]) => {
        const isCalled = nodes.some((called) => called.includes(id));
        return [id, isCalled ? nowMs : (this.#quietSinceMs.get(id) ?? nowMs)];
      }),
    );
  }
}

async function calledOn(
  node: RpcChannel,
  serviceIds: readonly ServiceId[],
  signal: AbortSignal,
): Promise<readonly string[]> {
  try {
    const request = newReportCallersRequest({ serviceIds });
    const options = { signal, deadlineMs: usageReportMs };
    return (await callerReportsClient(node).reportCallers(request, options)).calledServiceIds;
  } catch (error) {
    if (!isShoalError(error) && !signal.aborted) throw error;
    return serviceIds;
  }
}
