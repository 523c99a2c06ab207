import { invalid, ShoalError } from '../../common/pure/errors.ts';
import { parseRfc3339 } from '../../common/pure/time/rfc3339.ts';
import type { Filters } from '../../proto/ports/cluster-api.ts';
import { isJsonObject, type JsonValue, parseUntrustedJson } from '../../common/pure/text/json.ts';

/** A request's query, of which only the parameters `Name` may be read. */
export interface Query<Name extends string = string> {
  get(name: Name): string | null;
}

const falseWords: ReadonlySet<string> = new Set(['', '0', 'no', 'false', 'none']);

/**
 * Parses a lenient boolean query parameter: true unless it is missing or a value that Docker reads
 * as false.
 */
export function flagParameter<N extends string>(query: Query<N>, name: NoInfer<N>): boolean {
  return !falseWords.has((query.get(name) ?? '').trim().toLowerCase());
}

const booleans: ReadonlyMap<string, boolean> = new Map([
  ...['1', 't', 'T', 'TRUE', 'true', 'True'].map((word): [string, boolean] => [word, true]),
  ...['0', 'f', 'F', 'FALSE', 'false', 'False', ''].map((word): [string, boolean] => [word, false]),
]);

/**
 * Parses a boolean query parameter like Go's `strconv.ParseBool`; false if missing.
 * @throws ShoalError `invalidArgument` with Docker's error text
 */
export function booleanParameter<N extends string>(query: Query<N>, name: NoInfer<N>): boolean {
  const text = query.get(name) ?? '';
  const value = booleans.get(text);
  if (value !== undefined) return value;
  const shown = text.slice(0, 64);
  throw invalid(
    `invalid value for ${name}: ${shown}: strconv.ParseBool: parsing ${JSON.stringify(shown)}: invalid syntax`,
  );
}

/**
 * Parses `?version=`, the object version that an update is conditional on.
 * @param kind names the object in Docker's error text: `service`, `node`, `swarm`
 */
export function versionParameter(query: URLSearchParams, kind: string): number {
  const text = query.get('version') ?? '';
  const problem = versionProblem(text);
  if (problem === undefined) return Number(text);
  const quoted = JSON.stringify(text.slice(0, 64));
  throw invalid(
    `invalid ${kind} version '${text.slice(0, 64)}': strconv.ParseUint: parsing ${quoted}: ${problem}`,
  );
}

function versionProblem(text: string): string | undefined {
  if (!/^\d+$/.test(text)) return 'invalid syntax';
  return Number.isSafeInteger(Number(text)) ? undefined : 'value out of range';
}

/**
 * Parses the `filters` query parameter: `{"key": {"value": true}}`, or the older `{"key":
 * ["value"]}`.
 * @param known the filter keys that the route accepts
 * @throws ShoalError `invalidArgument {filter}` for an unknown key, `invalidArgument` for a
 *   malformed value
 */
export function filtersParameter(query: Query, known: ReadonlySet<string>): Filters {
  const text = query.get('filters') ?? '';
  if (text === '') return new Map();
  const value = parseUntrustedJson(text);
  if (!isJsonObject(value)) throw malformedFilters();
  const filters = new Map<string, readonly string[]>();
  for (const [key, given] of Object.entries(value)) {
    if (!known.has(key)) {
      throw new ShoalError('invalidArgument', 'invalid filter', {
        fields: { field: 'filters', filter: key },
      });
    }
    filters.set(key, filterValues(given));
  }
  return filters;
}

function filterValues(given: JsonValue): readonly string[] {
  if (isJsonObject(given)) return Object.keys(given);
  if (!Array.isArray(given)) throw malformedFilters();
  return (given as readonly JsonValue[]).map((item) => {
    if (typeof item !== 'string') throw malformedFilters();
    return item;
  });
}

function malformedFilters(): ShoalError {
  return invalid(
    'invalid filters: expected an object whose values are objects or lists of strings',
  );
}

/**
 * Validates the values of the filter `name` against `words`, and lower-cases them. Like Docker, it
 * ignores case and empty values.
 * @throws ShoalError `invalidArgument` with Docker's error text for any other value
 */
export function withFilterValues(
  filters: Filters,
  name: string,
  words: readonly string[],
): Filters {
  const given = filters.get(name)?.filter((value) => value !== '');
  if (given === undefined) return filters;
  const unknown = given.find((value) => !words.includes(value.toLowerCase()));
  if (unknown === undefined)
    return new Map([...filters, [name, given.map((value) => value.toLowerCase())]]);
  throw invalid(`Invalid ${name} filter: '${unknown.slice(0, 64)}'`);
}

/**
 * Parses a time parameter (Unix seconds with up to nine decimals, or RFC 3339) into milliseconds
 * since the epoch. Undefined if missing.
 */
export function timeParameter<N extends string>(
  query: Query<N>,
  name: NoInfer<N>,
): number | undefined {
  const text = query.get(name) ?? '';
  if (text === '') return undefined;
  const ms = /^\d{1,12}(?:\.\d{1,9})?$/.test(text) ? Number(text) * 1000 : parseRfc3339(text);
  if (ms !== undefined) return ms;
  throw invalid(
    `${name}: ${JSON.stringify(text.slice(0, 64))} is not a time: expected seconds or RFC 3339`,
  );
}
