import type { ByteStream, StreamOpener } from '../../../common/ports/streams.ts';
import { MoveChannel, type PassLink } from '../../../proto/streams/move-channel.ts';
import type { TaskGroup } from '../../../common/run/task-group.ts';
import {
  decodeMoveReady,
  encodeMovePass,
  encodeMoveEndRequest,
  newMovePass,
  type MoveReady,
  type MoveEndRequest,
} from '../../../proto/gen/moves.ts';
import { naming } from '../../leader/node-step.ts';

export interface EndTarget {
  readonly nodeId: string;
  readonly nodeName: string;
  readonly handler: string;
  readonly request: MoveEndRequest;
}

/** The leader's stream to one end of one volume's move. */
export interface MoveStream {
  readonly channel: MoveChannel;
  readonly ready: MoveReady;
}

/** The two ends of one volume's move. */
export interface MovePair {
  readonly source: MoveStream;
  readonly destination: MoveStream;
}

/** Opens a stream, which lasts until `signal` aborts, and waits until the node is ready. Its errors name the node. */
export async function openMoveStream(
  streams: StreamOpener,
  { nodeId, nodeName, handler, request }: EndTarget,
  signal: AbortSignal,
): Promise<MoveStream> {
  const named = naming(nodeName, signal);
  const target = { nodeId, handler, request: encodeMoveEndRequest(request) };
  const stream: ByteStream = await streams.openStream(target, signal).catch(named);
  const channel = new MoveChannel({
    read: () => stream.read().catch(named),
    write: (bytes) => stream.write(bytes).catch(named),
  });
  return { channel, ready: decodeMoveReady(await channel.nextMessage()) };
}

/** Runs one pass of every pair at once. The first failure aborts `group`, whose signal the streams were opened with. */
export async function runPass(
  pairs: readonly MovePair[],
  { number, last }: { readonly number: number; readonly last: boolean },
  group: TaskGroup,
): Promise<void> {
  for (const { source, destination } of pairs) {
    const isFirst = number === 1;
    const comparesAll = isFirst && !destination.ready.empty;
    const totalBytes = isFirst && !comparesAll ? source.ready.sizeBytes : 0;
    const { labels, sizeBytes, inodes } = source.ready;
    const roomInodes = isFirst ? Math.max(0, inodes - destination.ready.inodes) : 0;
    const roomBytes = isFirst ? Math.max(0, sizeBytes - destination.ready.sizeBytes) : 0;
    const pass = encodeMovePass(
      newMovePass({ number, last, comparesAll, totalBytes, labels, roomBytes, roomInodes }),
    );
    await Promise.all([source, destination].map(({ channel }) => channel.sendMessage(pass)));
    const from = source.channel.beginPass();
    const to = destination.channel.beginPass();
    group.spawn('relay data', () => relay(from, to));
    group.spawn('relay requests', () => relay(to, from));
  }
  await group.settle();
  group.signal.throwIfAborted();
}

/** Like `runPass`, for conversions, whose data stays on the node. */
export async function runLocalPasses(
  streams: readonly MoveStream[],
  { number, last }: { readonly number: number; readonly last: boolean },
  group: TaskGroup,
): Promise<void> {
  for (const { channel, ready } of streams) {
    const totalBytes = number === 1 ? ready.sizeBytes : 0;
    await channel.sendMessage(encodeMovePass(newMovePass({ number, last, totalBytes })));
    const link = channel.beginPass();
    group.spawn('pass', () => link.skipRest().then(() => link.end()));
  }
  await group.settle();
  group.signal.throwIfAborted();
}

async function relay(from: PassLink, to: PassLink): Promise<void> {
  for (let bytes = await from.read(); bytes !== undefined; bytes = await from.read())
    await to.write(bytes);
  await to.end();
}
