import { type Signal, signal } from '@preact/signals';

import type { ClusterEvent } from '../../proto/http/docker-objects.ts';
import { ApiError, chunksOf, type Client, filters } from './client.ts';
import { keepOpen } from './keep-open.ts';

export type Connection =
  | { readonly kind: 'connecting' | 'live' }
  | { readonly kind: 'lost'; readonly reason: string };

/** Receives undefined when anything may have changed, as after a reconnect. */
type Listener = (event: ClusterEvent | undefined) => void;

const path = `/events?${filters({ type: ['service', 'node', 'task', 'network', 'secret', 'config', 'cluster'], scope: ['swarm'] })}`;

/** The one `/events` stream that all parts of the page share. */
export class EventFeed {
  readonly connection: Signal<Connection> = signal({ kind: 'connecting' });
  readonly #client: Client;
  readonly #listeners = new Set<Listener>();

  constructor(client: Client) {
    this.#client = client;
  }

  /** Returns the function that closes the stream. */
  start(): () => void {
    return keepOpen(
      (aborted) => this.#follow(aborted),
      (error) => {
        const reason = error instanceof ApiError ? error.message : 'the connection was closed';
        this.connection.value = { kind: 'lost', reason };
      },
    );
  }

  /** Returns the function that unsubscribes. */
  subscribe(listener: Listener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  notify(event?: ClusterEvent): void {
    for (const listener of this.#listeners) listener(event);
  }

  async #follow(aborted: AbortSignal): Promise<void> {
    const response = await this.#client.stream(path, aborted);
    this.connection.value = { kind: 'live' };
    this.notify();
    const decoder = new TextDecoder();
    let rest = '';
    for await (const chunk of chunksOf(response)) {
      const lines = (rest + decoder.decode(chunk, { stream: true })).split('\n');
      rest = lines.pop() ?? '';
      for (const line of lines) if (line !== '') this.notify(JSON.parse(line) as ClusterEvent);
    }
  }
}
