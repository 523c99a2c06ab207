import type { FromConsensus, ToConsensus } from './port.ts';

type Message = ToConsensus | FromConsensus;

/** Copies a message's byte payloads, so that it shares no buffer with the sender. */
export function ownMessage<Kind extends Message>(message: Kind): Kind {
  return withData(message, (data) => new Uint8Array(data));
}

/**
 * Copies payloads that are views into larger buffers, since `postMessage` would clone the whole
 * buffer.
 */
export function tightMessage<Kind extends Message>(message: Kind): Kind {
  return withData(message, (data) => (isWindow(data) ? new Uint8Array(data) : data));
}

/**
 * Returns the buffers of at least `bytesMin` in a `tightMessage` result that may be transferred to
 * another thread. Those of committed entries may not: Raft still sends them to followers.
 */
export function largeBuffers(message: Message, bytesMin: number): ArrayBufferLike[] {
  const buffers: ArrayBufferLike[] = [];
  if (message.kind === 'committed') return buffers;
  withData(message, (data) => {
    if (data.byteLength >= bytesMin) buffers.push(data.buffer);
    return data;
  });
  return buffers;
}

function isWindow(data: Uint8Array): boolean {
  return data.byteLength !== data.buffer.byteLength;
}

function withData<Kind extends Message>(
  message: Kind,
  change: (data: Uint8Array) => Uint8Array,
): Kind {
  if (message.kind === 'propose' || message.kind === 'snapshotChunk') {
    return { ...message, data: change(message.data) };
  }
  if (message.kind === 'committed') {
    const entries = message.entries.map((entry) => ({ ...entry, data: change(entry.data) }));
    return { ...message, entries };
  }
  return message;
}
