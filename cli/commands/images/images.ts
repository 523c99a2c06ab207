import { shortId } from '../../../common/pure/ids.ts';
import { humanBytes } from '../../../common/pure/text/byte-size.ts';
import type { ListedImage } from '../../../proto/http/images.ts';
import { isPlainTable, renderList } from '../../render/format.ts';
import { type EngineImage, findImage, findOwnImage } from './build/engine.ts';
import type { DockerHost } from './build/host.ts';
import { ImageSender } from './build/image-sender.ts';
import { pushImage, readPush } from './build/push-image.ts';
import {
  CliError,
  DaemonError,
  usageError,
  type CommandContext,
  type DaemonApi,
  type OutputFlags,
} from '../context.ts';
import { printJson } from '../resources.ts';
import { callRoute } from '../shoal-api.ts';

/** Holders that `image ls` names; it counts the others. */
const namedHolders = 5;

export interface PushFlags {
  readonly from?: string;
  readonly copies?: string;
  readonly quiet?: boolean;
}

interface PushArgs {
  readonly images: readonly string[];
  readonly flags: PushFlags;
  readonly docker: DockerHost;
}

/** `push`: prints each node's progress, then the pinned image. It fails if a node that is up did not get its copy. */
export async function runPush(
  context: CommandContext,
  { images, flags, docker }: PushArgs,
  signal: AbortSignal,
): Promise<void> {
  if (flags.copies !== undefined && !/^[1-9]\d{0,5}$/.test(flags.copies))
    throw usageError('--copies must be a whole number of at least 1');
  const report = (line: string): void => {
    if (flags.quiet !== true) context.err(`${line}\n`);
  };
  using engine = flags.from === undefined ? await docker.openEngine(signal) : undefined;
  await using sender = new ImageSender({ context, docker });
  const copies = Number(flags.copies ?? 0);
  const lines = flags.quiet === true ? {} : { report, reportNodes: report };
  const errors: string[] = [];
  for (const tag of new Set(images)) {
    try {
      const image = engine && (await ownImage(context, { engine, tag }, report, signal));
      const body = { Image: tag, From: flags.from, Copies: copies };
      using _ = flags.quiet === true ? undefined : sender.show();
      const { pinned, failures } =
        engine && image
          ? await sender.push({ ...lines, engine, image, tag, copies, isAdmin: true }, signal)
          : await readPush(await pushImage(context, body, signal), report);
      context.out(`${pinned}\n`);
      if (failures.length > 0)
        errors.push('the image is pushed, but these nodes have no copy:', ...failures);
    } catch (error) {
      if (!(error instanceof DaemonError)) throw error;
      errors.push(error.message);
    }
  }
  if (errors.length > 0) throw new CliError(errors.join('\n'));
}

/** The client's image of a tag. Undefined if the tag of the manager's engine is to be pushed. */
async function ownImage(
  context: CommandContext,
  { engine, tag }: { readonly engine: DaemonApi; readonly tag: string },
  report: (line: string) => void,
  signal: AbortSignal,
): Promise<EngineImage | undefined> {
  // The manager explains what is wrong with any other reference.
  if (!/^(?!sha256:)[a-z\d][\w./:-]*$/i.test(tag) || tag.includes('..')) return undefined;
  const image = await findOwnImage(engine, tag, signal);
  if (image === undefined) return undefined;
  const theirs = await findImage(context.api, tag, signal).catch((error: unknown) => {
    if (!(error instanceof DaemonError && error.status === 403)) throw error;
    throw new CliError('pushing an image needs the admin role');
  });
  if (theirs?.id === image.id) return undefined;
  if (theirs !== undefined && theirs.content !== image.content)
    report(`the manager's engine has another ${tag}: to push that one, use --from`);
  return image;
}

/** `image ls` */
export async function runImageLs(
  context: CommandContext,
  flags: OutputFlags,
  signal: AbortSignal,
): Promise<void> {
  const images = await callRoute(context, 'GET /shoal/images', {}, signal);
  if (flags.json === true) {
    printJson(context, images);
    return;
  }
  // The table marks an older image beside its tag. A template gets the bare tag and `.Current`.
  const isPlain = isPlainTable(flags.format);
  const rows = images.map((image) => [
    image.Tag + (isPlain && !image.Current ? ' (older)' : ''),
    shortId(image.ID.replace('sha256:', '')),
    `${image.Platform.OS ?? ''}/${image.Platform.Architecture ?? ''}`,
    humanBytes(image.Size),
    image.PushedAt.replace(/\.\d+/, ''),
    holdersText(image.Nodes),
    image.Services.join(', '),
    ...(isPlain ? [] : [image.Current]),
  ]);
  const fields = ['Tag', 'ID', 'Platform', 'Size', 'Pushed', 'Nodes', 'Services'];
  context.out(renderList(isPlain ? fields : [...fields, 'Current'], rows, flags.format));
}

function holdersText(nodes: ListedImage['Nodes']): string {
  const names = nodes.map((node) => node.Hostname + (node.Down ? ' (down)' : '')).toSorted();
  const rest = names.length > namedHolders ? ` and ${names.length - namedHolders} more` : '';
  return names.slice(0, namedHolders).join(', ') + rest || 'none';
}
