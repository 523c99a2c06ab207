import { newId } from '../../common/pure/ids.ts';
import type { Random } from '../../common/pure/random.ts';
import { placeholderPrefix, type Draft } from '../store/decider.ts';

/**
 * Replaces the id placeholders in one decision's draft change sets with new ids, wherever they
 * occur: rows, keys, claims and owners. Equal placeholders get the same id. Drafts are yielded
 * lazily, because there may be many.
 */
export function* stampIds(drafts: readonly Draft[], random: Random): Generator<Draft, undefined> {
  const ids = new Map<string, string>();
  const idOf = (placeholder: string): string => {
    const known = ids.get(placeholder);
    if (known !== undefined) return known;
    const id: string = newId(random);
    ids.set(placeholder, id);
    return id;
  };
  for (const draft of drafts) yield mayNeedIds(draft) ? replaceIn(draft, idOf) : draft;
  return undefined;
}

/** True if the draft creates a row or writes a volume's operation. Only such a draft can contain id placeholders. */
function mayNeedIds(draft: Draft): boolean {
  return draft.ops.some(
    ({ op }) =>
      op?.kind === 'create' || (op?.kind === 'put' && op.value.value?.kind === 'volumeOperation'),
  );
}

function replaceIn<Value>(value: Value, idOf: (placeholder: string) => string): Value {
  return replace(value, idOf) as Value;
}

function replace(value: unknown, idOf: (placeholder: string) => string): unknown {
  if (typeof value === 'string') return value.startsWith(placeholderPrefix) ? idOf(value) : value;
  if (Array.isArray(value)) return replaceAll(value, idOf);
  if (typeof value !== 'object' || value === null) return value;
  if (Object.getPrototypeOf(value) !== Object.prototype) return value;
  return replaceFields(value, idOf);
}

function replaceAll(
  values: readonly unknown[],
  idOf: (placeholder: string) => string,
): readonly unknown[] {
  const replaced = values.map((value) => replace(value, idOf));
  return replaced.every((value, index) => value === values[index]) ? values : replaced;
}

function replaceFields(value: object, idOf: (placeholder: string) => string): object {
  const entries = Object.entries(value) as [string, unknown][];
  const replaced = entries.map(([name, field]) => [name, replace(field, idOf)] as const);
  const isSame = replaced.every(([, field], index) => field === entries[index]?.[1]);
  return isSame ? value : Object.fromEntries(replaced);
}
