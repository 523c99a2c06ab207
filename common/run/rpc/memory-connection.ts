import type { NodeConnection } from '../../ports/streams.ts';
import { Wakeup } from '../wakeup.ts';

/** Returns the two ends of an in-process connection, which closes when `signal` aborts. A write waits until its bytes have been read. */
export function memoryConnection(signal: AbortSignal): readonly [NodeConnection, NodeConnection] {
  const changed = new Wakeup();
  const state = { isClosed: false };
  const close = (): void => {
    state.isClosed = true;
    signal.removeEventListener('abort', close);
    changed.notify();
  };
  signal.addEventListener('abort', close);
  const endOf = (incoming: Uint8Array[], outgoing: Uint8Array[]): NodeConnection => ({
    read: async () => {
      while (incoming.length === 0 && !state.isClosed) await changed.next();
      const bytes = incoming.shift();
      if (incoming.length === 0) changed.notify();
      return bytes;
    },
    write: async (bytes) => {
      if (state.isClosed) return;
      outgoing.push(bytes);
      changed.notify();
      await drained(outgoing);
    },
    close,
  });
  const drained = async (queue: readonly Uint8Array[]): Promise<void> => {
    while (queue.length > 0 && !state.isClosed) await changed.next();
  };
  const up: Uint8Array[] = [];
  const down: Uint8Array[] = [];
  return [endOf(down, up), endOf(up, down)];
}
