import type { Labels } from './docker-specs.ts';
import type { JsonRecord } from '../../common/pure/text/json.ts';

/**
 * Helpers that imitate Go's `omitempty`: they turn empty values into undefined, so the response
 * omits them.
 */
export const omit = {
  text(value: string): string | undefined {
    return value === '' ? undefined : value;
  },
  zero(value: number): number | undefined {
    return value === 0 ? undefined : value;
  },
  no(value: boolean): true | undefined {
    return value ? true : undefined;
  },
  empty<T>(values: readonly T[]): readonly T[] | undefined {
    return values.length === 0 ? undefined : values;
  },
  emptyMap(values: ReadonlyMap<string, string>): Labels | undefined {
    return values.size === 0 ? undefined : textRecord(values);
  },
} as const;

/** Converts a map to an object with sorted keys, as Go encodes maps. */
export function textRecord(values: ReadonlyMap<string, string>): Labels {
  const entries = [...values].sort(([left], [right]) => (left < right ? -1 : 1));
  return Object.fromEntries(entries);
}

/** True when `record` has no field that would be written. */
export function isEmptyRecord(record: JsonRecord): boolean {
  return Object.values(record).every((value) => value === undefined);
}
