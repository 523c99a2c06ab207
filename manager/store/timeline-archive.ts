// These rules decide replicated state, so a change needs a new cluster level.
import type { TimelineLine } from '../../proto/gen/changeset.ts';

/** Characters that the archive holds of each category. No category evicts lines of another. */
export const archiveBytes = { people: 2_097_152, nodes: 524_288, incidents: 524_288 } as const;
type Category = keyof typeof archiveBytes;

/** A source with at most this share of its category loses lines only by age. */
const protectedShare = 1 / 32;

const routine =
  /^(?:release staging|one-off progress|file tree|rolling update|update noted|node status$|volume backup(?: done)?:|log shipped|volume is moved|standby (?:comparison|verified))|^(?!release).*: no changes$/;
/** Users, and the controllers that carry out their requests. */
const people = /^user:|^controller:(?:release|update|preview|one-off)$/;
const incident = /^(?:cluster|level|root|encryption|traffic|volume|standby) |^[\w ]+ failed(?::|$)/;

/** Returns undefined for routine, which the archive does not keep. */
export function categoryOf({
  applied,
  actor,
  reason,
  changes,
}: TimelineLine): Category | undefined {
  if (!applied || routine.test(reason)) return undefined;
  if (people.test(actor)) return 'people';
  if (changes.some((text) => text.includes(' nodes/'))) return 'nodes';
  return incident.test(reason) && !reason.startsWith('task ') ? 'incidents' : undefined;
}

/** The lines of one category that have left the timeline's recent change sets, oldest first. */
export class Archive {
  readonly entries: { line: TimelineLine; weight: number; source: Source }[] = [];
  readonly #sources = new Map<string, Source>();
  #weight = 0;

  /**
   * Evicts from the largest source first, so that a script or a flapping node displaces its own lines.
   * The choice depends only on the entries, so a manager that has loaded a snapshot makes the same.
   */
  add(category: Category, line: TimelineLine, weight: number): void {
    const [topic] = line.reason.split(category === 'incidents' ? ':' : ' ', 1);
    const key = `${line.actor} ${topic}`;
    const source = this.#sources.get(key) ?? { key, weight: 0 };
    this.entries.push({ line, weight, source });
    this.#charge(source, weight);
    while (this.#weight > archiveBytes[category]) {
      let largest = archiveBytes[category] * protectedShare + 1;
      for (const one of this.#sources.values()) largest = Math.max(largest, one.weight);
      const at = this.entries.findIndex((one) => one.source.weight === largest);
      for (const one of this.entries.splice(Math.max(at, 0), 1))
        this.#charge(one.source, -one.weight);
    }
  }

  #charge(source: Source, weight: number): void {
    this.#weight += weight;
    source.weight += weight;
    if (source.weight === 0) this.#sources.delete(source.key);
    else this.#sources.set(source.key, source);
  }
}

/** The lines of one actor about one topic, such as a token's changes of services. */
interface Source {
  readonly key: string;
  weight: number;
}
