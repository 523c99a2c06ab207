import { parseDuration } from '../../common/pure/time/duration.ts';
import { invalid } from '../../common/pure/errors.ts';
import { hasLabel } from '../../common/pure/labels/label-filter.ts';
import { parseRfc3339 } from '../../common/pure/time/rfc3339.ts';
import { anyOf } from '../../manager/controlapi/filters.ts';
import type { Filters } from '../../proto/ports/cluster-api.ts';
import type { ShownNetwork } from './shapes/network.ts';

/** True when a cluster network passes the filters of a list. Values of one filter are alternatives, except that all labels must match. */
export function isListed({ meta, spec }: ShownNetwork, filters: Filters): boolean {
  return (
    anyOf(filters, 'id', (value) => meta.id.startsWith(value)) &&
    anyOf(filters, 'name', (value) => spec.name.includes(value)) &&
    anyOf(filters, 'driver', (value) => value === (spec.driver || 'overlay')) &&
    anyOf(filters, 'scope', (value) => value === 'swarm') &&
    anyOf(filters, 'type', (value) => value === 'custom') &&
    // As in swarm mode, the list does not track a cluster network's users, so every one counts as
    // dangling.
    anyOf(filters, 'dangling', (value) => value === 'true' || value === '1') &&
    hasLabels(spec.labels, filters.get('label') ?? [])
  );
}

/**
 * Builds the predicate for the filters of `network prune` and `container prune`. As in the engine, `label!` spares
 * what has all of its labels.
 * @throws ShoalError `invalidArgument` for a bad `until`
 */
export function pruneFilter(
  filters: Filters,
  wallMs: number,
): (labels: ReadonlyMap<string, string>, createdAtMs: number) => boolean {
  const untilMs = readUntil(filters.get('until') ?? [], wallMs);
  return (labels, createdAtMs) => createdAtMs <= untilMs && hasPrunedLabels(labels, filters);
}

/** Applies the filters `label` and `label!` of a prune. */
export function hasPrunedLabels(labels: ReadonlyMap<string, string>, filters: Filters): boolean {
  const spared = filters.get('label!') ?? [];
  return (
    hasLabels(labels, filters.get('label') ?? []) &&
    (spared.length === 0 || !hasLabels(labels, spared))
  );
}

function hasLabels(labels: ReadonlyMap<string, string>, all: readonly string[]): boolean {
  return all.every((wanted) => hasLabel(labels, wanted));
}

/**
 * Parses the `until` filter: Unix seconds, a duration before now (`1h30m`), or a date with an
 * optional time, in UTC unless it names a zone.
 */
function readUntil([text, ...others]: readonly string[], wallMs: number): number {
  if (text === undefined) return Infinity;
  if (others.length > 0) throw invalid('more than one until filter specified');
  if (/^\d{1,12}(?:\.\d{1,9})?$/.test(text)) return Number(text) * 1000;
  const agoNs = parseDuration(text);
  if (agoNs !== undefined) return wallMs - agoNs / 1e6;
  for (const rest of ['', 'Z', ':00Z', 'T00:00:00Z']) {
    const ms = parseRfc3339(text + rest);
    if (ms !== undefined) return ms;
  }
  throw invalid(
    `until: ${JSON.stringify(text.slice(0, 64))} is not a time: expected a duration, seconds or RFC 3339`,
  );
}
