import { ShoalError } from '../../common/pure/errors.ts';
import { hasLabel } from '../../common/pure/labels/label-filter.ts';
import type { Filters } from '../../proto/ports/cluster-api.ts';

/** True when no filter of that name is given, or one of its values passes. */
export function anyOf(filters: Filters, name: string, passes: (value: string) => boolean): boolean {
  const values = filters.get(name);
  return values === undefined || values.length === 0 || values.some(passes);
}

/**
 * Matches a label filter (`key` or `key=value`). As in the Docker API, all values of the filter
 * must match.
 */
export function labelsMatch(
  filters: Filters,
  name: string,
  labels: ReadonlyMap<string, string>,
): boolean {
  return (filters.get(name) ?? []).every((wanted) => hasLabel(labels, wanted));
}

/** @throws ShoalError `invalidArgument {field}` when a filter is not one of `known` */
export function checkFilters(filters: Filters, known: readonly string[]): void {
  for (const name of filters.keys()) {
    if (known.includes(name)) continue;
    throw new ShoalError('invalidArgument', 'invalid filter', {
      fields: { field: 'filters', filter: name },
    });
  }
}
