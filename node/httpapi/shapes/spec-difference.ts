// Lists the fields in which two service specs differ. It compares what `service inspect` shows, which has no secret and no login.
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import type { FieldChange } from '../../../proto/http/service-changes.ts';
import { writeServiceSpec } from './service-spec-writer.ts';

/** A list has a line for each of its objects, and any other field has one line. */
type Field = readonly [path: string, lines: readonly string[]];

const envPath = 'TaskTemplate.ContainerSpec.Env';
/** This label repeats the image. */
const imageLabelPath = 'Labels.com.docker.stack.image';

/** @param hide makes a spec as the caller may see it. A field that it alters is listed without its values */
export function specDifference(
  before: ServiceSpec,
  after: ServiceSpec,
  hide = (spec: ServiceSpec): ServiceSpec => spec,
): readonly FieldChange[] {
  const fields = (spec: ServiceSpec): ReadonlyMap<string, readonly string[]> =>
    new Map(fieldsOf('', writeServiceSpec(spec)));
  const old = fields(before);
  const now = fields(after);
  const oldShown = fields(hide(before));
  const nowShown = fields(hide(after));
  const paths = new Set([...old.keys(), ...now.keys()]);
  paths.delete(imageLabelPath);
  const changes = [...paths].flatMap((path): FieldChange | [] => {
    const was = old.get(path);
    const is = now.get(path);
    if (JSON.stringify(was) === JSON.stringify(is)) return [];
    const Field = shortPath(path);
    if (JSON.stringify([was, is]) !== JSON.stringify([oldShown.get(path), nowShown.get(path)]))
      return { Field, Before: was && '', After: is && '', Hidden: true };
    const Before = linesOnlyIn(was, is);
    const After = linesOnlyIn(is, was);
    const isReordered = Before === undefined && After === undefined;
    return isReordered
      ? { Field, Before: was?.join('\n'), After: is?.join('\n') }
      : { Field, Before, After };
  });
  return changes.toSorted((left, right) => (left.Field < right.Field ? -1 : 1));
}

function fieldsOf(path: string, value: unknown): readonly Field[] {
  if (value === undefined || value === null) return [];
  if (typeof value === 'string') return [[path, [value]]];
  if (path === envPath) return (value as readonly string[]).map(variableField);
  // An integer above 2^53 is an object too, but its JSON is a number.
  const json = JSON.stringify(value);
  if (json.startsWith('[{'))
    return [[path, (value as readonly object[]).map((item) => JSON.stringify(item))]];
  if (!json.startsWith('{')) return [[path, [json]]];
  // The mode `Global` has no fields.
  if (json === '{}' && path.startsWith('Mode.')) return [[path, [json]]];
  return Object.entries(value).flatMap(([key, part]) =>
    fieldsOf(path === '' ? key : `${path}.${key}`, part),
  );
}

function variableField(entry: string): Field {
  const name = entry.replace(/=.*/s, '');
  return [`${envPath}.${name}`, [entry.slice(name.length + 1)]];
}

function linesOnlyIn(
  lines: readonly string[] = [],
  others: readonly string[] = [],
): string | undefined {
  const shared = new Set(others);
  const rest = lines.filter((line) => !shared.has(line));
  return rest.length === 0 ? undefined : rest.join('\n');
}

function shortPath(path: string): string {
  return path
    .replace(/^TaskTemplate\.ContainerSpec\.Labels\./, 'ContainerLabels.')
    .replace(/^TaskTemplate\.(?:ContainerSpec\.)?/, '');
}
