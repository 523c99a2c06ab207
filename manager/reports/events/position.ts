/** An event's place in the cluster's history. Every manager computes the same one. */
export interface Position {
  readonly incarnation: number;
  readonly revision: number;
  /** Counts the events of one revision from 1. Index 0 lies before all of them. */
  readonly index: number;
}

/** The position before the cluster's first event. */
export const beginning: Position = { incarnation: 0, revision: 0, index: 0 };

export function isBefore(left: Position, right: Position): boolean {
  if (left.incarnation !== right.incarnation) return left.incarnation < right.incarnation;
  if (left.revision !== right.revision) return left.revision < right.revision;
  return left.index < right.index;
}

export function eventId(clusterId: string, { incarnation, revision, index }: Position): string {
  return `${clusterId}-${incarnation}-${revision}-${index}`;
}

/** Reads an `eventId`, which may have a gap's suffix. Returns undefined for any other text. */
export function parseEventId(
  id: string,
): { readonly clusterId: string; readonly position: Position } | undefined {
  const match = /^(\w+)-(\d{1,16})-(\d{1,16})-(\d{1,9})(?:-gap\d+)?$/.exec(id);
  if (match === null) return undefined;
  const [incarnation = 0, revision = 0, index = 0] = match.slice(2).map(Number);
  return { clusterId: match[1] ?? '', position: { incarnation, revision, index } };
}
