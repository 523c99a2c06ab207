import { usageError } from '../../context.ts';
import { listFields } from './csv.ts';
import { parsePairs } from './shell-words.ts';

/** An element of the API's `TaskTemplate.Networks`. */
export interface NetworkReference {
  /** Name or id of the network. */
  readonly Target: string;
  readonly Aliases?: readonly string[];
  readonly DriverOpts?: Readonly<Record<string, string>>;
}

const fieldNames: ReadonlySet<string> = new Set(['name', 'alias', 'driver-opt']);

/** Parses one `--network`: a name, or `name=NAME[,alias=…]…[,driver-opt=KEY=VALUE]…`. */
export function parseNetworkReference(flag: string, text: string): NetworkReference {
  const fields = /[=,]/.test(text) ? listFields(flag, text) : [['name', text] as const];
  for (const [key, value] of fields) {
    if (!fieldNames.has(key)) {
      throw usageError(
        `${flag} "${text}" has an unknown field "${key}"; give a name, or name=NAME with alias, driver-opt`,
      );
    }
    if ((value ?? '') === '') throw usageError(`${flag} "${text}" has an empty ${key}`);
  }
  const valuesOf = (name: string): readonly string[] =>
    fields.filter(([key]) => key === name).map(([, value]) => value ?? '');
  const [Target, second] = valuesOf('name');
  if (Target === undefined || second !== undefined) {
    throw usageError(`${flag} "${text}" needs exactly one name=NAME`);
  }
  const Aliases = valuesOf('alias');
  const options = valuesOf('driver-opt');
  return {
    Target,
    ...(Aliases.length === 0 ? {} : { Aliases }),
    ...(options.length === 0 ? {} : { DriverOpts: parsePairs(`${flag} driver-opt`, options) }),
  };
}
