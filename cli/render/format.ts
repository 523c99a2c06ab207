/** `--format` of the verbs that list and inspect. Every function here throws ShoalError `invalidArgument` for a bad template. */
import { limits } from '../../common/pure/limits.ts';
import { TemplateBudget } from '../../common/pure/template/budget.ts';
import { fromText, toText } from '../../common/pure/template/byte-string.ts';
import { Template } from '../../common/pure/template/template.ts';
import { asString, fromJson, isFields, structOf } from '../../common/pure/template/value.ts';
import type { Functions, TemplateFunction, Value } from '../../common/pure/template/value.ts';
import { formatFunctions, headerFunctions } from './format-functions.ts';
import { renderTable } from './table.ts';
import { printable } from './text.ts';

type Cell = string | boolean;

/** One object of a list, with the field names of the Docker CLI. */
export interface Row {
  readonly fields: Readonly<Record<string, Cell>>;
  /** The data for `.Labels` and `.Label "key"` in a template, for object types that have labels. */
  readonly labels?: readonly (readonly [key: string, value: string])[];
}

export interface Listing {
  /** The header of each field. */
  readonly headers: Readonly<Record<string, string>>;
  readonly rows: readonly Row[];
}

/** True if `format` selects the command's default table. */
export function isPlainTable(format: string | undefined): format is undefined | '' | 'table' {
  return format === undefined || format === '' || format === 'table';
}

export function isTableFormat(format: string | undefined): boolean {
  return isPlainTable(format) || format.startsWith('table');
}

/** Parses `format` as a list or an inspection would, so that a mistake is reported before the daemon is asked. */
export function checkFormat(format: string, verb: 'list' | 'inspect'): void {
  compile(verb === 'list' ? listSource(format) : format, formatFunctions);
}

/** A line for each row, or a table if `format` begins with `table`. */
export function formatListing({ headers, rows }: Listing, format: string): string {
  const source = listSource(format);
  const run = compile(source, formatFunctions);
  if (!isTableFormat(format)) return rows.map((row) => `${run(rowValue(row, String))}\n`).join('');
  const lines = rows.flatMap((row) => run(rowValue(row, printable)).split('\n'));
  const header = compile(source, headerFunctions)(headerValue(headers)).split('\n');
  const [first = [], ...others] = [...header, ...lines].map((line) => line.split('\t'));
  return renderTable(first, others);
}

/** A list as a table, or as `format` says. The field `NextRun` has the header `NEXT RUN`. */
export function renderList(
  fields: readonly string[],
  rows: readonly (readonly Cell[])[],
  format: string | undefined,
): string {
  const header = fields.map((field) => field.replaceAll(/(?<=[a-z])[A-Z]/g, ' $&').toUpperCase());
  if (isPlainTable(format))
    return renderTable(
      header,
      rows.map((cells) => cells.map(String)),
    );
  return formatListing(listingOf(fields, header, rows), format);
}

/** A line for each object, or one JSON list for the format `json`. */
export function formatObjects(objects: readonly unknown[], format: string): string {
  if (format === 'json') return `${JSON.stringify(objects)}\n`;
  const run = compile(format, formatFunctions);
  return objects.map((object) => `${run(objectValue(object))}\n`).join('');
}

/**
 * Converts a list's `--format` to a template. The shell passes `\t` and `\n` as two characters
 * each, so they are unescaped here, except inside `{{ }}`, where Go's own escapes apply.
 */
function listSource(format: string): string {
  if (format === 'json') return '{{json .}}';
  return format
    .replace(/^table/, '')
    .replace(/^ +| +$/g, '')
    .replace(/\{\{.*?\}\}|\\[tn]/g, (part) => ({ '\\t': '\t', '\\n': '\n' })[part] ?? part);
}

function compile(source: string, functions: Functions): (data: Value) => string {
  const newBudget = (): TemplateBudget =>
    new TemplateBudget({ steps: limits.templateFileSteps, outputBytes: limits.templateFileBytes });
  const template = new Template(fromText(source), functions, newBudget());
  return (data) => toText(template.run(data, newBudget()));
}

function rowValue({ fields, labels }: Row, show: (text: string) => string): Value {
  const Labels = labels?.map((pair) => pair.join('=')).join(',');
  const entries = Object.entries({ ...fields, ...(Labels === undefined ? {} : { Labels }) })
    .map(([name, value]) => [name, typeof value === 'string' ? show(value) : value] as const)
    .toSorted(([left], [right]) => (left < right ? -1 : 1));
  const row = structOf('Row', Object.fromEntries(entries));
  if (labels === undefined) return row;
  return { ...row, methods: labelMethod((key) => show(new Map(labels).get(key) ?? '')) };
}

/** The header of `.Label "com.example.cost-center"` is `cost center`. */
function headerValue(headers: Listing['headers']): Value {
  const methods = labelMethod((key) => key.replace(/^.*\./, '').replace(/[-_]/g, ' '));
  const row = structOf('Row', { ...headers, Labels: 'LABELS' });
  return { ...row, methods };
}

function labelMethod(valueOf: (key: string) => string): Functions {
  const call = ([key]: readonly Value[]): Value => fromText(valueOf(toText(asString(key))));
  return new Map([['Label', { arity: [1, 1], call }]]);
}

/** The API calls a network's id `Id`, and the Docker CLI's templates call it `ID`. */
function objectValue(object: unknown): Value {
  const value = fromJson(object);
  if (!isFields(value) || !value.entries.has('Id')) return value;
  const id: TemplateFunction = { arity: [0, 0], call: () => value.entries.get('Id') };
  return { ...value, methods: new Map([['ID', id]]) };
}

/**
 * Builds the `--format` input from a table's cells. `fields` gives the template name of each
 * column.
 */
export function listingOf(
  fields: readonly string[],
  header: readonly string[],
  rows: readonly (readonly Cell[])[],
): Listing {
  const named = <Item>(cells: readonly Item[]): Record<string, Item | string> =>
    Object.fromEntries(fields.map((name, index) => [name, cells[index] ?? '']));
  return { headers: named(header), rows: rows.map((cells) => ({ fields: named(cells) })) };
}
