import { humanBytes } from '../../common/pure/byte-size.ts';
import { isPlainTable, renderList } from '../render/format.ts';
import { isTrueAt, listAt, numberAt, textAt } from '../render/json-fields.ts';
import { printable, shortId } from '../render/text.ts';
import { CliError, usageError, type CommandContext, type OutputFlags } from './context.ts';
import { printJson } from './resources.ts';

const path = '/shoal/images';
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
  const chunks = await context.api.stream({ method: 'POST', path: `${path}/push`, body }, signal);
  const failures: string[] = [];
  let pinned = '';
  for await (const line of jsonLines(chunks)) {
    const state = textAt(line, 'State');
    const prefix = state === 'skipped' ? 'skipped: ' : '';
    const text = printable(`${textAt(line, 'Node')}: ${prefix}${textAt(line, 'Message')}`);
    if (state === '') pinned = `${textAt(line, 'Tag')}@${textAt(line, 'ID')}`;
    else if (state === 'failed') failures.push(text);
    else if (flags.quiet !== true) context.err(`${text}\n`);
  }
  if (pinned === '') throw new CliError('the manager stopped before the push ended: push again');
  context.out(`${printable(pinned)}\n`);
  if (failures.length > 0)
    throw new CliError(
      ['the image is pushed, but these nodes have no copy:', ...failures].join('\n'),
    );
}

async function* jsonLines(chunks: AsyncIterable<Uint8Array>): AsyncGenerator {
  const decoder = new TextDecoder();
  let rest = '';
  for await (const chunk of chunks) {
    const lines = (rest + decoder.decode(chunk, { stream: true })).split('\n');
    rest = lines.pop() ?? '';
    for (const line of lines) yield JSON.parse(line);
  }
}

/** `image ls` */
export async function runImageLs(
  context: CommandContext,
  flags: OutputFlags,
  signal: AbortSignal,
): Promise<void> {
  const images = listAt(await context.api.call({ method: 'GET', path }, signal));
  if (flags.json === true) {
    printJson(context, images);
    return;
  }
  // The table marks an older image beside its tag. A template gets the bare tag and `.Current`.
  const isPlain = isPlainTable(flags.format);
  const rows = images.map((image) => [
    textAt(image, 'Tag') + (isPlain && !isTrueAt(image, 'Current') ? ' (older)' : ''),
    shortId(textAt(image, 'ID').replace('sha256:', '')),
    `${textAt(image, 'Platform', 'OS')}/${textAt(image, 'Platform', 'Architecture')}`,
    humanBytes(numberAt(image, 'Size') ?? 0),
    textAt(image, 'PushedAt').replace(/\.\d+/, ''),
    holdersText(listAt(image, 'Nodes')),
    listAt(image, 'Services').map(String).join(', '),
    ...(isPlain ? [] : [isTrueAt(image, 'Current')]),
  ]);
  const fields = ['Tag', 'ID', 'Platform', 'Size', 'Pushed', 'Nodes', 'Services'];
  context.out(renderList(isPlain ? fields : [...fields, 'Current'], rows, flags.format));
}

function holdersText(nodes: readonly unknown[]): string {
  const names = nodes
    .map((node) => textAt(node, 'Hostname') + (isTrueAt(node, 'Down') ? ' (down)' : ''))
    .toSorted();
  const rest = names.length > namedHolders ? ` and ${names.length - namedHolders} more` : '';
  return names.slice(0, namedHolders).join(', ') + rest || 'none';
}
