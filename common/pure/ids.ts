/** Ids are typed strings: a `TaskId` cannot be passed as a `NodeId`. All are 25 characters of base 36, as swarm mode's. */
declare const idKind: unique symbol;

/** A string that names one object of kind `Kind`. */
export type Id<Kind extends string> = string & { readonly [idKind]: Kind };

export type ClusterId = Id<'cluster'>;
export type NodeId = Id<'node'>;
export type ServiceId = Id<'service'>;
export type TaskId = Id<'task'>;
export type NetworkId = Id<'network'>;
/** The id of a secret or a config. */
export type SecretId = Id<'secret'>;
export type AttachmentId = Id<'attachment'>;
/** The id of a change set. A retry after an unknown outcome reuses it. */
export type SetId = Id<'set'>;

/** Length of every object id, in characters. */
const idLength = 25;

const alphabet = '0123456789abcdefghijklmnopqrstuvwxyz';

/** Generates a random object id. */
export function newId<Kind extends string>(random: { below(limit: number): number }): Id<Kind> {
  // Collect character codes: appending to a string would make V8 keep the id as a rope of
  // fragments.
  const letters: number[] = [];
  for (let index = 0; index < idLength; index += 1) {
    letters.push(alphabet.charCodeAt(random.below(alphabet.length)));
  }
  return String.fromCharCode(...letters) as Id<Kind>;
}

/** Reads `text` as an id of kind `Kind`, without a check: for values that came from the store or a decoder. */
export function asId<Kind extends string>(text: string): Id<Kind> {
  return text as Id<Kind>;
}

/** The first characters of an id, as Docker's tables show it. */
export function shortId(id: string): string {
  return id.slice(0, 12);
}
