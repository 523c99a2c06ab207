// Each write wakes another process, which costs more than copying its bytes. These functions therefore pass on bytes in batches.
import type { Socket } from 'node:net';
import { freeBytes } from '../../../common/pure/text/bytes.ts';
import { Wakeup } from '../../../common/run/wakeup.ts';

/** Bytes that may wait in memory for one direction of a pipe. */
const batchBytes = 524_288;
/** How long a smaller batch waits for more bytes. */
const batchDelayMs = 4;

/** Yields what the pipe delivers until it closes. A broken pipe is no error, because its process's exit code says why. */
export async function* readBatches(pipe: Socket): AsyncGenerator<Buffer> {
  const changed = new Wakeup();
  const chunks: Buffer[] = [];
  let length = 0;
  pipe.on('close', () => changed.notify());
  pipe.on('data', (chunk: Buffer) => {
    length += chunk.length;
    if (length >= batchBytes) pipe.pause();
    if (chunks.push(chunk) === 1 || length >= batchBytes) changed.notify();
  });
  for (;;) {
    while (length === 0 && !pipe.destroyed) await changed.next();
    if (length === 0) return;
    const timer = setTimeout(() => changed.notify(), batchDelayMs);
    if (length < batchBytes) await changed.next();
    clearTimeout(timer);
    const batch = Buffer.concat(chunks);
    for (const chunk of chunks.splice(0)) freeBytes(chunk);
    length = 0;
    pipe.resume();
    yield batch;
  }
}

/** Queues `bytes`, and waits while the pipe is backed up and not closed. */
export async function writeBatched(pipe: Socket, bytes: Uint8Array): Promise<void> {
  if (pipe.writableCorked === 0) {
    pipe.cork();
    setImmediate(() => pipe.uncork());
  }
  if (pipe.writableLength < batchBytes) pipe.write(bytes);
  else await new Promise((resolve) => pipe.write(bytes, resolve));
}
