import { readerOf } from '../../../common/run/image-archive/tar.ts';
import * as transfer from '../../../common/run/image-archive/layer-transfer.ts';
import { imageStreams } from '../../../common/ports/engine-images.ts';
import type { StreamOpener } from '../../../common/ports/streams.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { limits } from '../../../common/pure/limits.ts';
import { decodeUtf8, readUtf8 } from '../../../common/pure/text/utf8.ts';
import { TaskGroup } from '../../../common/run/task-group.ts';
import { Wakeup } from '../../../common/run/wakeup.ts';
import type { Platform } from '../../../proto/gen/specs.ts';
import type { PushProgress } from '../../../proto/http/images.ts';
import { normaliseArchitecture } from '../../specs/nodes/architecture.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { EarlierImage } from './earlier-image.ts';
import type { LayerRights } from './push-rights.ts';
import { holderOf } from './pushed-image.ts';
import { runStep, type NodeAccess, type StepParts } from '../../leader/node-step.ts';
import { isStalled } from '../../lifecycle/node-health.ts';
import { asId } from '../../../common/pure/ids.ts';
import { versionsWithId } from '../../backups/cluster/rules/contents.ts';
import { nodeImagesClient } from '../../../proto/rpc/images.ts';
import { newDropImageRequest } from '../../../proto/gen/images.ts';

/** Nodes that one push copies to at the same time. */
export const maxPushFanOut = 4;

export type FetchParts = StepParts & { readonly streams: StreamOpener };

export interface CopyPlan {
  /** `name:tag@id` */
  readonly image: string;
  readonly platform: Platform | undefined;
  readonly source: NodeRow;
  readonly others: readonly NodeRow[];
  /** See `PushRequest`. */
  readonly copies: number;
}

export function platformText(platform: Platform | undefined): string {
  const architecture = normaliseArchitecture(platform?.architecture ?? '');
  return `${platform?.os ?? ''}/${architecture.replace(/^armv\dl$/, 'arm')}`;
}

export function platformOf({ status }: NodeRow): string {
  return platformText(status.description?.platform);
}

/** Why a node cannot take a copy now; empty if it can. */
export function obstacleOf(node: NodeRow): string {
  if (holderOf(node).down) return 'the node is down';
  return node.status.description === undefined ? 'the node has not connected yet' : '';
}

/** Has the planned nodes fetch an image, a few at a time. A reader that falls behind gets only each node's latest progress. */
export async function* copyImage(
  parts: FetchParts,
  plan: CopyPlan,
  signal: AbortSignal,
): AsyncGenerator<PushProgress> {
  const unread = new Map<string, PushProgress>();
  const wakeup = new Wakeup();
  const note = (node: NodeRow, state: PushProgress['State'], message: string): void => {
    unread.set(node.id, { Node: holderOf(node).hostname, State: state, Message: message });
    wakeup.notify();
  };
  const able = plan.others.filter((node) => {
    const isForeign = platformOf(node) !== platformText(plan.platform);
    const reason = obstacleOf(node) || (isForeign ? `the node is ${platformOf(node)}` : '');
    if (reason !== '') note(node, 'skipped', reason);
    return reason === '';
  });
  const copyTo = async (node: NodeRow, inner: AbortSignal): Promise<void> => {
    try {
      const progress = (line: string): void => {
        note(node, 'copying', line);
      };
      await fetchOn(parts, { nodeId: node.id, image: plan.image, progress }, inner);
      note(node, 'done', 'has the image');
    } catch (error) {
      if (inner.aborted) return;
      if (!isShoalError(error)) throw error;
      note(node, 'failed', error.message);
    }
  };
  const waiting = (plan.copies === 0 ? able : able.slice(0, plan.copies - 1)).values();
  const work = async (inner: AbortSignal): Promise<void> => {
    for (const node of waiting) if (!inner.aborted) await copyTo(node, inner);
  };
  const state = { isRunning: true };
  await using group = new TaskGroup(signal);
  group.spawn('image copies', async (inner) => {
    await Promise.all(Array.from({ length: maxPushFanOut }, () => work(inner)));
    state.isRunning = false;
    wakeup.notify();
  });
  note(plan.source, 'done', 'has the image');
  while ((state.isRunning || unread.size > 0) && !group.signal.aborted) {
    if (unread.size === 0) await wakeup.wait(group.signal);
    for (const [id, progress] of unread) {
      unread.delete(id);
      yield progress;
    }
  }
}

interface Fetch {
  readonly nodeId: string;
  /** `name:tag@id` */
  readonly image: string;
  readonly progress?: (line: string) => void;
}

/** Has one node get and keep a copy of an image. */
export async function fetchOn(
  parts: FetchParts,
  { nodeId, image, progress }: Fetch,
  signal: AbortSignal,
): Promise<void> {
  const target = { nodeId, handler: imageStreams.fetch, request: new TextEncoder().encode(image) };
  // A push does not wait for a node that was stalled before.
  const repeat = isStalled(parts.proposer.view.node(asId(nodeId))) ? 'never' : 'bounded';
  await runStep(parts, { nodes: [{ nodeId }], repeat, signal }, async () => {
    using stream = await parts.streams.openStream(target, signal);
    let rest = '';
    for (let bytes = await stream.read(); bytes !== undefined; bytes = await stream.read()) {
      const lines = (rest + (readUtf8(bytes) ?? '')).split('\n');
      rest = (lines.pop() ?? '').slice(0, limits.taskTextLength);
      for (const line of lines) progress?.(line);
    }
  });
}

interface Archive {
  readonly nodeId: string;
  readonly imageId: string;
  readonly archive: AsyncIterable<Uint8Array>;
  /** Set if the archive has only the missing layers. */
  readonly rights?: (LayerRights & { readonly IsStaged?: boolean }) | undefined;
  /** Called with the image's platform when the node has verified the layers, and begins to load them. */
  readonly stored?: ((platform: string) => void) | undefined;
}

/** Has one node check a client's archive and keep its image. @throws ShoalError `invalidArgument` for a bad archive */
export async function sendArchive(
  streams: StreamOpener,
  { nodeId, imageId, archive, rights, stored }: Archive,
  signal: AbortSignal,
): Promise<void> {
  const handler = rights ? imageStreams.receiveLayers : imageStreams.receive;
  const target = { nodeId, handler, request: new TextEncoder().encode(imageId), isPatient: true };
  using stream = await streams.openStream(target, signal);
  try {
    if (rights) await stream.write(transfer.message({ ...rights, ID: imageId }));
    for await (const chunk of archive) await stream.write(chunk);
    stream.end();
    const head = await stream.read();
    if (head === undefined) return;
    stored?.(decodeUtf8(head));
    await stream.read();
  } catch (cause) {
    if (!isShoalError(cause, 'corrupt')) throw cause;
    throw new ShoalError('invalidArgument', cause.message, { cause });
  }
}

/** What a node learns of an image that a client is about to send. */
export type LayerQuestion = LayerRights &
  EarlierImage & { readonly nodeId: string; readonly Layers: readonly string[] };

/** Asks one node which layers a client must send. */
export async function askForNeed(
  streams: StreamOpener,
  question: LayerQuestion,
  signal: AbortSignal,
): Promise<transfer.LayerNeed> {
  await using answer = readerOf(await ask(streams, question, signal));
  return transfer.needOf(await transfer.readMessage(answer.reader));
}

/** Streams a node's answer. With `Wanted`, that is the index of the bases of these layers. */
export async function ask(
  streams: StreamOpener,
  { nodeId, ...query }: LayerQuestion & { readonly Wanted?: readonly string[] },
  signal: AbortSignal,
): Promise<AsyncIterable<Uint8Array>> {
  const target = { nodeId, handler: imageStreams.receiveLayers, request: new Uint8Array(0) };
  const opened = await streams.openStream({ ...target, isPatient: true }, signal);
  async function* answer(): AsyncGenerator<Uint8Array> {
    using stream = opened;
    await stream.write(transfer.message(query));
    for (let bytes = await stream.read(); bytes; bytes = await stream.read()) yield bytes;
  }
  return answer();
}

/** Deletes those images that no tag names any more from the nodes that can be asked. */
export async function dropUnused(
  { view, channelTo, signal }: NodeAccess,
  ids: readonly string[],
): Promise<void> {
  const unused = ids.filter((imageId) => versionsWithId(view, imageId).length === 0);
  const dropOn = async ({ id }: NodeRow): Promise<void> => {
    const client = nodeImagesClient(channelTo(id));
    for (const imageId of unused)
      await client.dropImage(newDropImageRequest({ imageId }), { signal });
  };
  const nodes = view.nodes().filter((node) => obstacleOf(node) === '');
  await Promise.allSettled(nodes.map(dropOn));
}
