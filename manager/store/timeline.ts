import type { TimelineLine } from '../../proto/gen/changeset.ts';
import { Archive, categoryOf } from './timeline-archive.ts';

/** Change sets in the timeline. The timeline also deduplicates retried change sets. */
export const maxTimelineSets = 10_000;
/** Characters of text in the timeline, including a fixed overhead per record. */
const maxTimelineBytes = 4_194_304;

/** A stored log of a lower level replays without the archive. */
const timelineArchiveLevel = 6;

/** Fixed size charged per timeline line, in addition to its strings. */
const lineAllowance = 64;

/**
 * The history of recent change sets, oldest first. It serves as an audit log and holds the outcomes
 * that deduplicate retries.
 *
 * It is bounded by `maxTimelineSets` and `maxTimelineBytes`. Eviction is part of the
 * replicated state, so sizes are counted in characters, which is deterministic. Evicted lines
 * that are not routine move to an archive, which only reports read.
 */
export class Timeline {
  readonly #bySet = new Map<string, TimelineLine>();
  readonly #archives = { people: new Archive(), nodes: new Archive(), incidents: new Archive() };
  #lines: TimelineLine[] = [];
  /** Lines before this position in `#lines` have been dropped. */
  #first = 0;
  #weight = 0;

  get size(): number {
    return this.#bySet.size;
  }

  /** Returns the line of a change set, unless it was evicted. */
  get(setId: string): TimelineLine | undefined {
    return this.#bySet.get(setId);
  }

  /** True when no set that took effect after `revision` has been dropped. */
  isWholeSince(revision: number): boolean {
    const oldest = this.#lines[this.#first];
    return oldest === undefined || oldest.revision <= revision;
  }

  /** Appends the line of a new change set or of a snapshot, and evicts the oldest lines beyond the limits. */
  add(line: TimelineLine, cluster: { readonly level: number }): void {
    if (line.isArchived) return this.#archive(line);
    this.#lines.push(line);
    this.#bySet.set(line.setId, line);
    this.#weight += weightOf(line);
    while (this.size > maxTimelineSets || this.#weight > maxTimelineBytes)
      this.#drop(cluster.level >= timelineArchiveLevel);
  }

  /** All lines, oldest first, as they are now. */
  lines(): readonly TimelineLine[] {
    return Object.values(this.#archives)
      .flatMap(({ entries }) => entries.map(({ line }) => line))
      .sort((left, right) => left.revision - right.revision)
      .concat(this.#lines.slice(this.#first));
  }

  #archive(line: TimelineLine): void {
    const category = categoryOf(line);
    if (category)
      this.#archives[category].add(category, { ...line, isArchived: true }, weightOf(line));
  }

  #drop(archives: boolean): void {
    const line = this.#lines[this.#first];
    if (line === undefined) return;
    if (archives) this.#archive(line);
    this.#first += 1;
    this.#bySet.delete(line.setId);
    this.#weight -= weightOf(line);
    if (this.#first * 2 > this.#lines.length) {
      this.#lines = this.#lines.slice(this.#first);
      this.#first = 0;
    }
  }
}

function weightOf(line: TimelineLine): number {
  let weight = lineAllowance + line.setId.length + line.actor.length + line.reason.length;
  weight += line.traceId.length + line.refusal.length;
  for (const change of line.changes) weight += change.length;
  return weight;
}
