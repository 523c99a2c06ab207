import { decodeSetting } from '../../../common/pure/text.ts';
import { renderList } from '../../render/format.ts';
import { decoded, usageError, type CommandContext, type OutputFlags } from '../context.ts';
import { readText } from '../read-text.ts';
import { printJson } from '../resources.ts';
import { callRoute } from '../shoal-api.ts';

export interface NotifyFlags {
  readonly type: string;
  readonly urlFile?: string;
  readonly hold?: string;
  readonly from?: string;
  readonly to?: readonly string[];
}

interface Addition {
  readonly name: string;
  readonly url: string | undefined;
  readonly flags: NotifyFlags;
}

/** `notify add` */
export async function runNotifyAdd(
  context: CommandContext,
  addition: Addition,
  signal: AbortSignal,
): Promise<void> {
  const { name, flags } = addition;
  if (name.includes('://'))
    throw usageError('the first argument is a name for the notifier, and the URL comes after it');
  const text = await readUrl(context, addition, signal);
  const URL = decoded(() => decodeSetting('the URL', text));
  const body = {
    Name: name,
    Type: flags.type,
    URL,
    Hold: flags.hold,
    From: flags.from,
    To: flags.to,
  };
  const { SigningSecret } = await callRoute(context, 'POST /shoal/notifiers', { body }, signal);
  context.out(`Added notifier ${name}. Try it with "shoal notify test ${name}".\n`);
  if (SigningSecret !== undefined)
    context.out(
      `\nThis secret signs its messages. It is not shown again.\n\n    ${SigningSecret}\n\n`,
    );
}

async function readUrl(
  context: CommandContext,
  { url, flags: { urlFile: path } }: Addition,
  signal: AbortSignal,
): Promise<string> {
  if (path === undefined) return url ?? (await context.readSecret('URL: ', signal));
  if (url !== undefined) throw usageError('give either a URL or --url-file');
  return await readText(context, { path, name: 'the file of --url-file', bytesMax: 8192 }, signal);
}

/** `notify ls` */
export async function runNotifyLs(
  context: CommandContext,
  flags: OutputFlags,
  signal: AbortSignal,
): Promise<void> {
  const notifiers = await callRoute(context, 'GET /shoal/notifiers', {}, signal);
  if (flags.json === true) {
    printJson(context, notifiers);
    return;
  }
  const rows = notifiers.map(({ Name, Type, Origin, HoldSeconds, Queued, Error }) => [
    Name,
    Type,
    Origin,
    Type === 'heartbeat' ? '' : `${HoldSeconds}s`,
    String(Queued),
    Error,
  ]);
  context.out(
    renderList(['Name', 'Type', 'Origin', 'Hold', 'Queued', 'Error'], rows, flags.format),
  );
}

/** `notify test` */
export async function runNotifyTest(
  context: CommandContext,
  name: string,
  signal: AbortSignal,
): Promise<void> {
  await callRoute(context, 'POST /shoal/notifiers/:id/test', { id: name }, signal);
  context.out(`The test reached notifier ${name}.\n`);
}
