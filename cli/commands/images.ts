import { humanBytes } from '../../common/pure/byte-size.ts';
import type { ListedImage, PushLine, PushProgress } from '../../proto/http/images.ts';
import { isPlainTable, renderList } from '../render/format.ts';
import { printable, shortId } from '../render/text.ts';
import { CliError, usageError, type CommandContext, type OutputFlags } from './context.ts';
import { printJson } from './resources.ts';
import { callRoute, routeRequest } from './shoal-api.ts';

/** Holders that `image ls` names; it counts the others. */
const namedHolders = 5;

export interface PushFlags {
  readonly from?: string;
  readonly copies?: string;
  readonly quiet?: boolean;
}

/** `push`: prints each node's progress, then the pinned image. It fails if a node that is up did not get its copy. */
export async function runPush(
  context: CommandContext,
  { image, flags }: { readonly image: string; readonly flags: PushFlags },
  signal: AbortSignal,
): Promise<void> {
  if (flags.copies !== undefined && !/^[1-9]\d{0,5}$/.test(flags.copies))
    throw usageError('--copies must be a whole number of at least 1');
  const body = { Image: image, From: flags.from, Copies: Number(flags.copies ?? 0) };
  const chunks = await context.api.stream(
    routeRequest('POST /shoal/images/push', { body }),
    signal,
  );
  const failures: string[] = [];
  let pinned = '';
  for await (const line of jsonLines(chunks)) {
    if (!('State' in line)) pinned = `${line.Tag}@${line.ID}`;
    else if (line.State === 'failed') failures.push(progressText(line));
    else if (flags.quiet !== true) context.err(`${progressText(line)}\n`);
  }
  if (pinned === '') throw new CliError('the manager stopped before the push ended: push again');
  context.out(`${printable(pinned)}\n`);
  if (failures.length > 0)
    throw new CliError(
      ['the image is pushed, but these nodes have no copy:', ...failures].join('\n'),
    );
}

function progressText({ Node, State, Message }: PushProgress): string {
  return printable(`${Node}: ${State === 'skipped' ? 'skipped: ' : ''}${Message}`);
}

async function* jsonLines(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<PushLine> {
  const decoder = new TextDecoder();
  let rest = '';
  for await (const chunk of chunks) {
    const lines = (rest + decoder.decode(chunk, { stream: true })).split('\n');
    rest = lines.pop() ?? '';
    for (const line of lines) yield JSON.parse(line) as PushLine;
  }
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
