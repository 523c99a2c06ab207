import { encodeStreamHello, newStreamHello, type StreamHello } from '../gen/streams.ts';
import type { Clock } from '../../common/ports/clock.ts';
import type { RpcChannel } from '../../common/ports/rpc.ts';
import type { ByteStream, NodeConnection } from '../../common/ports/streams.ts';
import { ShoalError } from '../../common/pure/errors.ts';
import { FramedStream } from './framed-stream.ts';
import { frameOf, FrameType, maxStreamRequestBytes } from './frames.ts';

/** Opens a new connection to the manager behind `channel`, and sends `hello`. */
export async function connectWithHello(
  channel: RpcChannel,
  hello: Partial<StreamHello>,
  signal: AbortSignal,
): Promise<NodeConnection> {
  if (channel.connect === undefined)
    throw new ShoalError('notImplemented', 'the channel carries no streams');
  if ((hello.request?.length ?? 0) > maxStreamRequestBytes)
    throw new ShoalError('limitExceeded', 'the request to the node is too large');
  const connection = await channel.connect(signal);
  void connection.write(frameOf(FrameType.hello, encodeStreamHello(newStreamHello(hello))));
  return connection;
}

/** Starts the caller's end of a stream, and waits until the node has accepted it. */
export async function acceptedStream(
  connection: NodeConnection,
  clock: Clock,
  signal: AbortSignal,
  isPeerUp?: () => boolean,
): Promise<ByteStream> {
  const stream = new FramedStream(connection, clock, signal, isPeerUp);
  await stream.accepted();
  return stream;
}
