import type { ServiceId } from '../../common/pure/ids.ts';
import type { ChangeSet, Claim, Create, Op, Put, Read } from '../../proto/gen/changeset.ts';
import { Facet, Table } from '../../proto/gen/objects.ts';
import { limits } from '../../common/pure/limits.ts';
import { changeRow, targetOf } from './change-row.ts';
import type { OpLookup } from './change-row.ts';
import { parseBucket } from './changed-buckets.ts';
import type { ClaimChange, Effect, RowChange } from './changes.ts';
import { storeEvent } from './events.ts';
import { newestLevel } from './levels.ts';
import type { Refusal } from './refusal.ts';
import type { ServiceRow, SpecRevisionRow } from './rows.ts';
import type { Stamp } from './table-description.ts';
import { describeTable, facetVersion } from './tables.ts';
import type { AnyRow, ListedTable } from './tables.ts';
import type { StoreView } from './view.ts';

/** The part of a change set that decides what it does. */
export type SetContent = Pick<ChangeSet, 'minLevel' | 'reads' | 'claims' | 'ops'>;

export type Evaluation =
  | { readonly kind: 'effect'; readonly effect: Effect }
  | { readonly kind: 'refused'; readonly refusal: Refusal };

/**
 * Computes the effect of a change set on `view`, or the reason for refusing it, without changing
 * anything.
 *
 * Deterministic: every manager gets the same result for the same state. The set must have passed
 * `findTooNew`.
 */
export function evaluateSet(view: StoreView, set: SetContent, at: Stamp): Evaluation {
  return new SetEvaluator(view, at).evaluate(set);
}

/** Names the part of `set` that only a newer version can apply; undefined when there is none. */
export function findTooNew(set: SetContent): string | undefined {
  if (set.minLevel > newestLevel) return `level ${set.minLevel}`;
  for (const read of set.reads) {
    if (read.facet === Facet.facetUnspecified) {
      if (read.key !== '' && parseBucket(read.key) === undefined) return `bucket ${read.key}`;
    } else if (!isKnown(read.table, read.facet)) return `read of table ${read.table}`;
  }
  for (const op of set.ops) {
    const what = findTooNewOp(op);
    if (what !== undefined) return what;
  }
  return undefined;
}

function findTooNewOp({ op, unknown }: Op): string | undefined {
  switch (op?.kind) {
    case 'create':
      if (op.value.object === undefined && op.value.unknown !== undefined) return 'create';
      return tooHigh(op.value.object);
    case 'delete':
      return isKnown(op.value.table, Facet.row) ? undefined : `delete of table ${op.value.table}`;
    case 'put':
      if (op.value.value === undefined && op.value.unknown !== undefined) return 'put';
      if (!isKnown(op.value.table, op.value.facet)) return `put to table ${op.value.table}`;
      return tooHigh(op.value.value);
    case undefined:
      return unknown === undefined ? undefined : 'operation';
  }
}

function isKnown(table: number, facet: number): boolean {
  const isTable = table <= Table.tableUnspecified || describeTable(table) !== undefined;
  return isTable && facet <= Facet.scale;
}

/** Reports a write that raises the cluster level beyond what this version can apply. */
function tooHigh(item: Create['object'] | Put['value']): string | undefined {
  let level = 0;
  if (item?.kind === 'cluster') level = item.value.lifecycle?.level ?? 0;
  if (item?.kind === 'clusterLifecycle') level = item.value.level;
  return level > newestLevel ? `level ${level}` : undefined;
}

/**
 * Evaluates one change set. The result of each operation is staged and visible to later operations.
 */
class SetEvaluator implements OpLookup {
  readonly #view: StoreView;
  readonly #at: Stamp;
  readonly #rows = new Map<string, RowChange>();
  readonly #claims = new Map<string, ClaimChange>();
  #refusal: Refusal | undefined;

  constructor(view: StoreView, at: Stamp) {
    this.#view = view;
    this.#at = at;
  }

  evaluate(set: SetContent): Evaluation {
    if (set.minLevel > this.#view.level) this.#refuse({ kind: 'level' });
    if (set.ops.length > limits.setOps) this.#invalid('the set has too many operations');
    for (const read of set.reads) if (this.#refusal === undefined) this.#checkRead(read);
    for (const claim of set.claims) if (this.#refusal === undefined) this.#claim(claim);
    for (const op of set.ops) if (this.#refusal === undefined) this.#apply(op);
    for (const change of this.#rows.values())
      if (change.after === undefined) this.#checkGone(change.key);
    if (this.#refusal !== undefined) return { kind: 'refused', refusal: this.#refusal };
    return { kind: 'effect', effect: this.#effect() };
  }

  #effect(): Effect {
    const rows = [...this.#rows.values()];
    const claims = [...this.#claims.values()].filter((change) => change.before !== change.after);
    return { rows, claims };
  }

  #refuse(refusal: Refusal): void {
    this.#refusal ??= refusal;
  }

  #invalid(message: string): void {
    this.#refuse({ kind: 'invalid', message });
  }

  #checkRead(read: Read): void {
    if (read.key === '') return this.#invalid('a read has no key');
    if (this.#versionOf(read) === read.version) return;
    const { table, key, facet } = read;
    this.#refuse({ kind: 'read', table, key, facet });
  }

  #versionOf(read: Read): number | undefined {
    if (read.facet === Facet.facetUnspecified) return this.#view.bucketVersion(read.key);
    const row = this.#view.row(read.table, read.key);
    return row === undefined ? 0 : facetVersion(row, read.table, read.facet);
  }

  #claim(claim: Claim): void {
    const { space, key, owner, giveBack } = claim;
    if (space === '' || key === '' || owner === '') return this.#invalid('a claim is incomplete');
    const name = `${space}\n${key}`;
    const staged = this.#claims.get(name);
    const before = staged === undefined ? this.#view.claimOwner(space, key) : staged.before;
    const held = staged === undefined ? before : staged.after;
    const allowed = giveBack ? held === owner : held === undefined || held === owner;
    if (!allowed) return this.#refuse({ kind: 'claim', space, key, owner: held ?? '' });
    this.#claims.set(name, { space, key, before, after: giveBack ? undefined : owner });
  }

  /**
   * Refuses the change set if a deleted row would still own a claim, since that key could never be
   * taken again. This also catches claims taken after the set was computed.
   */
  #checkGone(owner: string): void {
    for (const { space, key } of this.#view.claimsOf(owner)) {
      const staged = this.#claims.get(`${space}\n${key}`);
      if (staged === undefined || staged.after === owner)
        return this.#refuse({ kind: 'claim', space, key, owner });
    }
    for (const { space, key, after } of this.#claims.values()) {
      if (after === owner) return this.#refuse({ kind: 'claim', space, key, owner });
    }
  }

  #apply(op: Op): void {
    const target = targetOf(op);
    if (target === undefined) return this.#invalid('an operation is empty');
    const { table, key } = target;
    const staged = this.#staged(table, key);
    const original = staged === undefined ? this.#view.row(table, key) : staged.before;
    const step = changeRow(this, op, staged === undefined ? original : staged.after, this.#at);
    if (step.kind === 'refused') return this.#refuse(step.refusal);
    if (op.op?.kind === 'create' && original !== undefined) {
      // An id cannot be reused, even by the change set that deletes its row.
      return this.#refuse({ kind: 'exists', table, key });
    }
    if (step.row === undefined && original === undefined) {
      return this.#invalid('a set does not delete what it creates');
    }
    const facets =
      staged === undefined ? step.facets : [...new Set([...staged.facets, ...step.facets])];
    const { revision } = this.#at;
    this.#rows.set(
      `${table}/${key}`,
      storeEvent({ revision, table, key, facets, before: original, after: step.row }),
    );
  }

  /** Returns the staged change of a row, or undefined if no operation has touched it. */
  #staged(table: Table, key: string): RowChange | undefined {
    return this.#rows.size === 0 ? undefined : this.#rows.get(`${table}/${key}`);
  }

  /** Returns a row with the staged changes applied. */
  row(table: Table, key: string): AnyRow | undefined {
    const staged = this.#staged(table, key);
    return staged === undefined ? this.#view.row(table, key) : staged.after;
  }

  service(id: ServiceId): ServiceRow | undefined {
    const staged = this.#staged(Table.services, id);
    return staged?.table === Table.services ? staged.after : this.#view.service(id);
  }

  only(table: ListedTable): AnyRow | undefined {
    return this.#view.rows(table)[0];
  }

  specRevision(id: ServiceId, version: number): SpecRevisionRow | undefined {
    return this.#view.specRevision(id, version);
  }
}
