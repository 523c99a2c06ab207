import { NodeClock } from '../../../../common/platform/clock.ts';
import type { StreamOpener } from '../../../../common/ports/streams.ts';
import { FramedStream } from '../../../../proto/streams/framed-stream.ts';
import { memoryConnection } from '../../../../common/run/rpc/memory-connection.ts';

/** Opens streams to a handler in this process. */
export function streamsTo(server): StreamOpener {
  const clock = new NodeClock();
  const { signal } = new AbortController();
  return {
    openStream: async ({ request }, inner) => {
      const [near, far] = memoryConnection(signal);
      const served = new FramedStream(far, clock, signal);
      void server.serve(served, request).then(
        () => (served.end(), served.close()),
        (error: unknown) => served.close(error),
      );
      return new FramedStream(near, clock, inner);
    },
  };
}
