import type { ByteStream, NodeConnection } from '../../common/ports/streams.ts';

/**
 * Copies two streams into each other with backpressure, and closes both. Each direction ends on its own. When one stream is closed,
 * the other still gets the bytes that were received before.
 * @returns the error that cut a direction short, if any
 */
export async function joinStreams(a: ByteStream, b: ByteStream): Promise<unknown> {
  let failure: unknown;
  const copy = async (from: ByteStream, to: ByteStream): Promise<void> => {
    try {
      // The copy reads on after a failed write, because a blocked sender might not read the other direction.
      for await (const bytes of piecesOf(from)) await to.write(bytes).catch(() => undefined);
      to.end();
    } catch (error) {
      failure ??= error;
    }
  };
  const forth = copy(a, b);
  const back = copy(b, a);
  await Promise.race([
    Promise.all([forth, back]),
    forth.then(() => closed(a)),
    back.then(() => closed(b)),
  ]);
  a.close(failure);
  b.close(failure);
  return failure;
}

/** Everything that `source` reads. */
export async function* piecesOf(source: Pick<NodeConnection, 'read'>): AsyncGenerator<Uint8Array> {
  for (let bytes = await source.read(); bytes !== undefined; bytes = await source.read())
    yield bytes;
}

function closed({ signal }: ByteStream): Promise<unknown> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve(undefined);
    else signal.addEventListener('abort', resolve, { once: true });
  });
}
