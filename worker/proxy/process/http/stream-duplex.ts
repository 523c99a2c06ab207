import { Duplex } from 'node:stream';
import type { ByteStream } from '../../../../common/ports/net.ts';

/** Wraps a stream that has not been started, for `node:http2`. HTTP/2 has no half-close, so the end of the input closes the duplex. */
export function duplexOf(stream: ByteStream): Duplex {
  let onDrained: (() => void) | undefined;
  const duplex = new Duplex({
    read: () => {
      stream.resume();
    },
    writev: (chunks, done) => {
      if (stream.write(Buffer.concat(chunks.map(({ chunk }) => chunk as Buffer)))) done();
      else onDrained = done;
    },
    final: (done) => {
      stream.end();
      done();
    },
    destroy: (error, done) => {
      stream.destroy();
      done(error);
    },
  });
  stream.start({
    data: (chunk) => {
      if (!duplex.push(chunk)) stream.pause();
    },
    end: () => duplex.destroy(),
    drained: () => {
      const done = onDrained;
      onDrained = undefined;
      done?.();
    },
    closed: () => duplex.destroy(),
  });
  return duplex;
}
