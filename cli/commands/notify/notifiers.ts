import { decodeSetting } from '../../../common/pure/text/text.ts';
import type { NotifierSettings } from '../../../proto/http/notifiers.ts';
import { isPlainTable, renderList } from '../../render/format.ts';
import { printable } from '../../render/text.ts';
import { decoded, usageError, type CommandContext, type OutputFlags } from '../context.ts';
import { readText } from '../read-text.ts';
import { printJson } from '../resources.ts';
import { callRoute } from '../shoal-api.ts';

interface SettingFlags {
  readonly urlFile?: string;
  readonly hold?: string;
  readonly from?: string;
  readonly to?: readonly string[];
  readonly events?: readonly string[];
  readonly stack?: readonly string[];
}

export interface NotifyFlags extends SettingFlags {
  readonly type: string;
}

export interface UpdateFlags extends SettingFlags {
  readonly allStacks?: boolean;
}

interface Arguments<Flags = SettingFlags> {
  readonly name: string;
  readonly url: string | undefined;
  readonly flags: Flags;
}

/** `notify add` */
export async function runNotifyAdd(
  context: CommandContext,
  addition: Arguments<NotifyFlags>,
  signal: AbortSignal,
): Promise<void> {
  const { name, flags } = addition;
  const settings = settingsOf(addition);
  const URL = await readUrl(context, addition, signal);
  const body = { ...settings, Name: name, Type: flags.type, URL };
  const { SigningSecret } = await callRoute(context, 'POST /shoal/notifiers', { body }, signal);
  context.out(`Added notifier ${name}. Try it with "shoal notify test ${name}".\n`);
  if (SigningSecret !== undefined)
    context.out(
      `\nThis secret signs its messages. It is not shown again.\n\n    ${SigningSecret}\n\n`,
    );
  await noteUnknownStacks(context, flags, signal);
}

/** `notify update` */
export async function runNotifyUpdate(
  context: CommandContext,
  update: Arguments<UpdateFlags>,
  signal: AbortSignal,
): Promise<void> {
  const { name, url, flags } = update;
  const body = {
    ...settingsOf(update),
    ...(flags.allStacks === true && { Stacks: [] }),
    ...((url ?? flags.urlFile) !== undefined && { URL: await readUrl(context, update, signal) }),
  };
  if (Object.values(body).every((value) => value === undefined))
    throw usageError('give a URL or a flag that says what to change');
  await callRoute(context, 'POST /shoal/notifiers/:id/update', { id: name, body }, signal);
  context.out(`Updated notifier ${name}.\n`);
  await noteUnknownStacks(context, flags, signal);
}

/** A mistyped name would silence the notifier. It is not refused, because the stack may be deployed later. */
async function noteUnknownStacks(
  context: CommandContext,
  { stack = [] }: SettingFlags,
  signal: AbortSignal,
): Promise<void> {
  const names = stack.filter((name) => !name.endsWith('*'));
  if (names.length === 0) return;
  const stacks = await callRoute(context, 'GET /shoal/stacks', {}, signal);
  for (const name of names.filter((one) => !stacks.some(({ Name }) => Name === one)))
    context.err(`Note: no stack is named ${printable(name)}; "shoal stack ls" lists the stacks\n`);
}

function settingsOf({ name, flags }: Arguments): NotifierSettings {
  if (name.includes('://'))
    throw usageError('the first argument is a name for the notifier, and the URL comes after it');
  const events = flags.events?.flatMap((list) => list.split(',')).map((one) => one.trim());
  const Events = events?.join() === 'all' ? [] : events;
  return { Hold: flags.hold, From: flags.from, To: flags.to, Events, Stacks: flags.stack };
}

async function readUrl(
  context: CommandContext,
  { url, flags: { urlFile: path } }: Arguments,
  signal: AbortSignal,
): Promise<string> {
  if (path !== undefined && url !== undefined) throw usageError('give either a URL or --url-file');
  const text =
    path === undefined
      ? (url ?? (await context.readSecret('URL: ', signal)))
      : await readText(context, { path, name: 'the file of --url-file', bytesMax: 8192 }, signal);
  return decoded(() => decodeSetting('the URL', text));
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
  const rows = notifiers.map(({ Name, Type, Origin, HoldSeconds, Queued, Error, ...limits }) => [
    Name,
    Type,
    Origin,
    Type === 'heartbeat' ? '' : `${HoldSeconds}s`,
    String(Queued),
    ...[limits.Events, limits.Stacks].map(
      (list) => list?.join() ?? (Type === 'heartbeat' ? '' : 'all'),
    ),
    Error,
  ]);
  const fields = ['Name', 'Type', 'Origin', 'Hold', 'Queued', 'Events', 'Stacks', 'Error'];
  const showsLimits =
    !isPlainTable(flags.format) || notifiers.some((one) => one.Events ?? one.Stacks);
  const shown = (cells: string[]): string[] => (showsLimits ? cells : cells.toSpliced(-3, 2));
  context.out(renderList(shown(fields), rows.map(shown), flags.format));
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
