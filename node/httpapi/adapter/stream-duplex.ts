import { Duplex } from 'node:stream';

import type { RawInput } from '../http.ts';

/**
 * Joins the two directions of a stream between nodes into a Node stream. A failed write is dropped,
 * so that output which has already arrived is still delivered. A failed read destroys the stream
 * after that output.
 */
export function streamDuplex(output: AsyncIterable<Uint8Array>, input: RawInput): Duplex {
  const pieces = output[Symbol.asyncIterator]();
  const duplex: Duplex = new Duplex({
    read: () => {
      pieces
        .next()
        .then((next) => duplex.push(next.done === true ? null : next.value), destroyWhenRead);
    },
    write: (bytes: Uint8Array, _encoding, done) => {
      const next = (): void => {
        done();
      };
      input.write(bytes).then(next, next);
    },
    final: (done) => {
      input.end();
      done();
    },
    destroy: (error, done) => {
      input.close(error ?? undefined);
      done(null);
    },
  });
  const destroyWhenRead = (): void => {
    duplex.once('end', () => duplex.destroy());
    duplex.push(null);
  };
  return duplex;
}
