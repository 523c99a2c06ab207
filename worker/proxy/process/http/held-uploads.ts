import { clientWindowBytes } from './http2-options.ts';

/** Request bodies of one HTTP/2 client that may wait in the proxy for tasks to read them. */
const maxHeldUploadBytes = 32 * clientWindowBytes;
/** No client is restrained while all together hold less. */
const crowdedBytes = 4 * maxHeldUploadBytes;
/** Node reports no data that arrives on a paused stream, so the amount is polled. */
const pollMs = 10;

interface Upload {
  readonly heldBytes: number;
  shed(): void;
}

/** Bounds the data on each client's paused streams, over all its connections. Its timer runs only while their windows add up to more than the limit. */
export class HeldUploads {
  readonly #paused = new Map<string, Set<Upload>>();
  readonly #watched = new Set<string>();

  add(client: string, stream: Upload): void {
    const streams = this.#paused.get(client) ?? new Set();
    this.#paused.set(client, streams.add(stream));
    if (!this.#watched.has(client)) this.#check(client);
  }

  delete(client: string, stream: Upload): void {
    const streams = this.#paused.get(client);
    if (streams?.delete(stream) === true && streams.size === 0) this.#paused.delete(client);
  }

  #check(client: string): void {
    const streams = this.#paused.get(client) ?? new Set();
    if (streams.size * clientWindowBytes <= maxHeldUploadBytes) {
      this.#watched.delete(client);
      return;
    }
    this.#watched.add(client);
    setTimeout(() => {
      this.#shed(streams);
      this.#check(client);
    }, pollMs).unref();
  }

  #shed(streams: ReadonlySet<Upload>): void {
    let othersBytes = 0;
    for (const others of this.#paused.values())
      if (others !== streams) for (const { heldBytes } of others) othersBytes += heldBytes;
    let leftBytes = Math.max(maxHeldUploadBytes, crowdedBytes - othersBytes);
    for (const stream of streams) {
      if (stream.heldBytes > leftBytes) stream.shed();
      else leftBytes -= stream.heldBytes;
    }
  }
}
