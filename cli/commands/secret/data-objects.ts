/** The verbs of `shoal secret` and `shoal config`, which differ only in their `DataKind`. */
import { limits } from '../../../common/pure/limits.ts';
import type { DataKind } from './render/data-kinds.ts';
import { renderDataList, renderDataObject, sortDataObjects } from './render/data-objects.ts';
import { printable } from '../../render/text.ts';
import { CliError, type CommandContext, usageError } from '../context.ts';
import { inspect, type InspectFlags } from '../inspect.ts';
import { askList, idOf, parseFilters, printJson, getObject } from '../resources.ts';
import type { ListFlags } from '../service/ls.ts';
import { parsePairs } from '../service/spec/shell-words.ts';

export interface DataCreateFlags {
  readonly label?: readonly string[];
  readonly templateDriver?: string;
}

export interface DataCreateArgs {
  readonly kind: DataKind;
  readonly name: string;
  /** A path, or `-` for standard input. */
  readonly file: string;
  readonly flags: DataCreateFlags;
}

/** `create`: stores the bytes of a file unchanged, and prints the new id. */
export async function runDataCreate(
  context: CommandContext,
  args: DataCreateArgs,
  signal: AbortSignal,
): Promise<void> {
  const Labels = parsePairs('--label', args.flags.label ?? []);
  const Data = (await readData(context, args, signal)).toBase64();
  const { templateDriver } = args.flags;
  const Templating = templateDriver === undefined ? undefined : { Name: templateDriver };
  const body = { Name: args.name, Labels, Data, Templating };
  const path = `${args.kind.path}/create`;
  context.out(`${idOf(await context.api.call({ method: 'POST', path, body }, signal))}\n`);
}

async function readData(
  context: CommandContext,
  { kind, file }: DataCreateArgs,
  signal: AbortSignal,
): Promise<Uint8Array> {
  // A user may have typed the secret itself in place of a path, so its "path" is never printed.
  const named = kind.noun === 'secret' ? 'the file' : printable(file);
  const refusal = (reason: string): CliError =>
    usageError(
      `cannot read the ${kind.noun} from ${file === '-' ? 'standard input' : named}: ${reason}`,
    );
  const bytesMax = kind.noun === 'secret' ? limits.secretBytes : limits.configBytes;
  const data = await context.readFile(file, bytesMax, signal).catch((error: unknown) => {
    throw error instanceof CliError ? refusal(error.message) : error;
  });
  if (data.length === 0) throw refusal('it is empty');
  return data;
}

/** `ls`: prints a table, only the ids, or the API's JSON. */
export async function runDataLs(
  context: CommandContext,
  { kind, flags }: { readonly kind: DataKind; readonly flags: ListFlags },
  signal: AbortSignal,
): Promise<void> {
  const objects = await askList(context, kind.path, parseFilters(flags.filter ?? []), signal);
  if (flags.json === true) {
    printJson(context, objects);
  } else if (flags.quiet === true) {
    const lines = sortDataObjects(objects).map((object) => `${object?.ID ?? ''}\n`);
    context.out(lines.join(''));
  } else {
    context.out(renderDataList(kind, objects, context.clock.wallMs(), flags.format));
  }
}

export interface DataInspectArgs {
  readonly kind: DataKind;
  readonly refs: readonly string[];
  readonly flags: InspectFlags;
}

/** `inspect`: prints secrets or configs as the API returns them. */
export function runDataInspect(
  context: CommandContext,
  { kind, refs, flags }: DataInspectArgs,
  signal: AbortSignal,
): Promise<void> {
  return inspect(context, {
    kind: kind.noun,
    refs,
    flags,
    get: (ref) => getObject(context.api, kind.path, ref, signal),
    render: (value) => renderDataObject(kind, value),
  });
}
