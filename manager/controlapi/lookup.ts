import { ShoalError } from '../../common/pure/errors.ts';

/** Accessors for finding objects of one kind by id or name. */
export interface Lookup<Row> {
  /** The kind's name in error messages, such as `service` or `node`. */
  readonly kind: string;
  readonly byId: (id: string) => Row | undefined;
  readonly byName: (name: string) => readonly Row[];
  readonly all: () => Iterable<Row>;
}

/**
 * Finds what `ref` refers to: full id, then exact name, then unique prefix of the id (as the Docker API does).
 *
 * @throws ShoalError `notFound {kind, ref}` or `ambiguous {kind, ref, matches}`
 */
export function lookUp<Row extends { readonly id: string }>(lookup: Lookup<Row>, ref: string): Row {
  const exact = lookup.byId(ref);
  if (exact !== undefined) return exact;
  const named = lookup.byName(ref);
  const hasPrefix = ({ id }: Row): boolean => ref !== '' && id.startsWith(ref);
  const matches = named.length > 0 ? named : [...lookup.all()].filter(hasPrefix);
  const [first] = matches;
  if (first === undefined)
    throw new ShoalError('notFound', `${lookup.kind} not found`, {
      fields: { kind: lookup.kind, ref },
    });
  if (matches.length === 1) return first;
  throw new ShoalError('ambiguous', `${lookup.kind} is ambiguous`, {
    fields: { kind: lookup.kind, ref, matches: matches.length },
  });
}
