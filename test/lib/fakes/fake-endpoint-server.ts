import { ShoalError } from '../../../common/pure/errors.ts';
import type { EndpointSet } from '../../../proto/gen/dispatcher.ts';
import type { EndpointServer } from '../../../worker/agent/port-sink.ts';
import { OpenConnections } from './open-connections.ts';

export class FakeEndpointServer implements EndpointServer {
  applied: { readonly version: number; readonly sets: readonly EndpointSet[] } | undefined;
  failOnce = false;
  readonly connections = new OpenConnections();
  #held: PromiseWithResolvers<void> | undefined;

  /** Blocks the next apply until the returned function is called. */
  holdOnce(): () => void {
    this.#held = Promise.withResolvers<void>();
    return () => {
      this.#held?.resolve();
      this.#held = undefined;
    };
  }

  async apply(version: number, sets: readonly EndpointSet[]): ReturnType<EndpointServer['apply']> {
    if (this.failOnce) {
      this.failOnce = false;
      throw new ShoalError('unavailable', 'proxy is not there');
    }
    await this.#held?.promise;
    this.applied = { version, sets };
    return { version, failures: [{ port: 81, protocol: 'tcp', error: 'address in use' }] };
  }

  drained(taskId: string, signal: AbortSignal): Promise<void> {
    return this.connections.drained(taskId, signal);
  }
}
