import { formatObjects } from '../render/format.ts';
import { CliError, type CommandContext } from './context.ts';
import { isNotFound, printJson } from './resources.ts';

export interface InspectFlags {
  /** Print human-readable text instead of JSON. */
  readonly pretty?: boolean;
  /** Print JSON, which is already the default. */
  readonly json?: boolean;
  readonly format?: string;
}

/** The objects that an `inspect` command prints, and how to fetch and render them. */
export interface Inspection<Value> {
  /** The object type for error messages, such as `service`. */
  readonly kind: string;
  readonly refs: readonly string[];
  readonly flags: InspectFlags;
  readonly get: (ref: string) => Promise<Value>;
  /** The text for `--pretty`; absent for objects that have none. */
  readonly render?: (value: Value) => string;
}

/**
 * Prints objects as the daemon's JSON or as text. If some do not exist, the others are still
 * printed and the exit code is 1.
 */
export async function inspect<Value>(
  context: CommandContext,
  inspection: Inspection<Value>,
): Promise<void> {
  const found: Value[] = [];
  const missing: string[] = [];
  for (const ref of inspection.refs) {
    try {
      found.push(await inspection.get(ref));
    } catch (error) {
      if (!isNotFound(error)) throw error;
      missing.push(ref);
    }
  }
  const { flags, render } = inspection;
  if (flags.pretty === true && render !== undefined) context.out(found.map(render).join('\n'));
  else if (flags.format) context.out(formatObjects(found, flags.format));
  else printJson(context, found);
  if (missing.length > 0) {
    throw new CliError(missing.map((ref) => `no such ${inspection.kind}: ${ref}`).join('\n'));
  }
}
