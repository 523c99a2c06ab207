import { humanBytes } from '../../../../common/pure/byte-size.ts';
import { digestOf } from '../../../../common/pure/image-reference.ts';
import type { ImagePush, PushLine, PushProgress } from '../../../../proto/http/images.ts';
import { printable } from '../../../render/text.ts';
import { CliError, type CommandContext, type DaemonApi, DaemonError } from '../../context.ts';
import { routeRequest } from '../../shoal-api.ts';
import {
  copyImage,
  type EngineImage,
  findCopy,
  jsonLines,
  portableId,
  saveImage,
} from './engine.ts';
import type { PushAccess } from './stack-builds.ts';

export interface Pushed {
  /** `name:tag@id` */
  readonly pinned: string;
  /** A line for each node that is up and did not get its copy. */
  readonly failures: readonly string[];
}

interface OwnImage {
  readonly engine: DaemonApi;
  readonly image: EngineImage;
}

/** True if an engine's image is the pushed image with this id. */
export async function isSameImage(
  { api }: CommandContext,
  { engine, image }: OwnImage,
  id: string,
  signal: AbortSignal,
): Promise<boolean> {
  if (id === image.id) return true;
  // Only an admin may read the manager's engine.
  const copy = await findCopy(api, id, signal).catch((error: unknown) => {
    if (!(error instanceof DaemonError)) throw error;
  });
  return copy ? copy.content === image.content : (await portableId(engine, image, signal)) === id;
}

/** Pushes an image for a stack, and returns its id in the cluster. A node that does not get its copy now fetches it when a task needs it. */
export async function pushBuilt(
  context: CommandContext,
  built: OwnImage & { readonly stack: string; readonly tag: string; readonly access: PushAccess },
  signal: AbortSignal,
): Promise<string> {
  const { engine, image, stack, tag } = built;
  const report = (line: string): void => context.err(`  ${line}\n`);
  context.err(`pushing ${printable(tag)}\n`);
  let pushed: Pushed;
  if (built.access === 'admin') {
    const Image = await uploadImage(context, built, report, signal);
    pushed = await pushImage(context, { Image, As: tag, Stack: stack }, () => {}, signal);
  } else {
    const query = { tag, id: await portableId(engine, image, signal) };
    const route = routeRequest('POST /shoal/stacks/:name/images', {
      name: stack,
      query,
      body: new Uint8Array(0),
    });
    const request = {
      ...route,
      body: undefined,
      upload: await saveImage(engine, image, signal),
      isSlow: true,
    };
    pushed = await readPush(await context.api.stream(request, signal), () => {});
  }
  for (const line of pushed.failures) report(`warning: ${line}`);
  return digestOf(pushed.pinned);
}

/** Sends an image to the manager's engine, unless that has it. Returns its id there. */
export async function uploadImage(
  context: CommandContext,
  { engine, image }: OwnImage,
  report: (line: string) => void,
  signal: AbortSignal,
): Promise<string> {
  const { id, bytes } = await copyImage({ from: engine, to: context.api }, image, signal);
  if (bytes > 0) report(`sent ${humanBytes(bytes)} from this machine's engine`);
  return id;
}

/** Pushes an image of a node's engine, and reports each node's progress. */
export async function pushImage(
  { api }: CommandContext,
  body: ImagePush,
  report: (line: string) => void,
  signal: AbortSignal,
): Promise<Pushed> {
  // The node may read the whole image before the response starts.
  const call = { ...routeRequest('POST /shoal/images/push', { body }), isSlow: true };
  const chunks = await api.stream(call, signal);
  return await readPush(chunks, report);
}

async function readPush(
  chunks: AsyncIterable<Uint8Array>,
  report: (line: string) => void,
): Promise<Pushed> {
  const failures: string[] = [];
  let pinned = '';
  for await (const line of jsonLines(chunks) as AsyncIterable<PushLine>) {
    if (!('State' in line)) pinned = printable(`${line.Tag}@${line.ID}`);
    else if (line.State === 'failed') failures.push(progressText(line));
    else report(progressText(line));
  }
  if (pinned === '') throw new CliError('the manager stopped before the push ended: push again');
  return { pinned, failures };
}

function progressText({ Node, State, Message }: PushProgress): string {
  return printable(`${Node}: ${State === 'skipped' ? 'skipped: ' : ''}${Message}`);
}
