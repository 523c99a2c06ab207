import type { RpcChannel } from '../../common/ports/rpc.ts';
import { awaitSignal } from '../../common/run/await-signal.ts';
import { attachmentsClient, type AttachmentsClient } from '../../proto/rpc/attachments.ts';

/** The `Attachments` client of the agent's current session. */
export class SessionClient {
  #client: AttachmentsClient | undefined;
  #opened = Promise.withResolvers<AttachmentsClient>();

  /** The `Attachments` RPC client; undefined while the node has no session. */
  get client(): AttachmentsClient | undefined {
    return this.#client;
  }

  /** Uses `channel` until `signal` aborts. */
  open(channel: RpcChannel, signal: AbortSignal): void {
    if (signal.aborted) return;
    const client = attachmentsClient(channel);
    this.#client = client;
    this.#opened.resolve(client);
    this.#opened = Promise.withResolvers();
    const close = (): void => {
      if (this.#client === client) this.#client = undefined;
    };
    signal.addEventListener('abort', close, { once: true });
  }

  /** Waits for a session. @throws the reason of `signal` */
  async connected(signal: AbortSignal): Promise<AttachmentsClient> {
    return this.#client ?? (await awaitSignal(this.#opened.promise, signal));
  }
}
