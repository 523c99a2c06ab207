import type { ApiRequest, DaemonApi } from '../context.ts';
import { isHostOutage } from '../outage.ts';

interface Manager {
  readonly nodeId: string;
  readonly api: DaemonApi;
}

/** The cluster's API through whichever manager works. A call that meets an outage fails, and the next one goes to another manager. */
export class ManagerLink implements DaemonApi {
  /** The node that restarts. It is called only if no other manager is known. */
  avoidedId = '';
  /** The manager through which the cluster was found. */
  readonly firstId: string;
  #managers: readonly Manager[];

  constructor(first: Manager) {
    this.firstId = first.nodeId;
    this.#managers = [first];
  }

  /** Adds a manager, or replaces the way to it. */
  add(manager: Manager): void {
    this.#managers = [...this.#managers.filter(({ nodeId }) => nodeId !== manager.nodeId), manager];
  }

  call(request: ApiRequest, signal: AbortSignal): Promise<unknown> {
    return this.#send((api) => api.call(request, signal));
  }

  stream: DaemonApi['stream'] = (...rest) => this.#send((api) => api.stream(...rest));

  attach: DaemonApi['attach'] = (...rest) => this.#send((api) => api.attach(...rest));

  async #send<Result>(send: (api: DaemonApi) => Promise<Result>): Promise<Result> {
    const chosen = this.#managers.reduce((first, next) =>
      first.nodeId === this.avoidedId ? next : first,
    );
    try {
      return await send(chosen.api);
    } catch (error) {
      if (isHostOutage(error)) this.add(chosen);
      throw error;
    }
  }
}
