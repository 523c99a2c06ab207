import { newBatch, newChangeSet, encodeBatch } from '../../../proto/gen/changeset.ts';
import type { ChangeSet, Op, PutValue } from '../../../proto/gen/changeset.ts';
import { newNode, newService, newTask } from '../../../proto/gen/objects.ts';
import type { Node, Service, Task } from '../../../proto/gen/objects.ts';
import { newServiceSpec } from '../../../proto/gen/specs.ts';
import { createOp, homeOf, putOp } from '../../../manager/store/ops.ts';
import { Store } from '../../../manager/store/store.ts';
import type { SetResult } from '../../../manager/store/store.ts';
import type { StoreView } from '../../../manager/store/view.ts';

/**
 * A store for tests. As in production, it changes only by applying Raft entries of encoded change
 * sets. Its rows are frozen.
 */
export class StoreFixture {
  readonly store: Store = new Store({
    guard: (row) => {
      Object.freeze(row);
    },
  });
  /** The Raft term of the entries that the fixture applies next. */
  term = 1;
  /** The wall time of the change sets that the fixture applies next, in Unix milliseconds. */
  wallMs = 1_767_225_600_000;
  #index = 0;
  #sets = 0;

  get view(): StoreView {
    return this.store.view;
  }

  /**
   * Applies one change set as its own Raft entry, with defaults for a missing id, actor or wall
   * time.
   */
  apply(set: Partial<ChangeSet>): SetResult {
    const [result] = this.applyAll([set]);
    if (result === undefined) throw new Error('an entry of one set has one result');
    return result;
  }

  /** Applies several change sets as one Raft entry. */
  applyAll(sets: readonly Partial<ChangeSet>[]): readonly SetResult[] {
    return this.applyBytes(this.encode(sets));
  }

  /** Encodes change sets as the data of one Raft entry. */
  encode(sets: readonly Partial<ChangeSet>[]): Uint8Array {
    return encodeBatch(newBatch({ sets: sets.map((set) => this.complete(set)) }));
  }

  /** Applies an encoded batch of change sets as the next Raft entry. */
  applyBytes(data: Uint8Array): readonly SetResult[] {
    this.#index += 1;
    return this.store.apply({ index: this.#index, term: this.term, data }).results;
  }

  /**
   * Applies one change set and returns the new store revision.
   * @throws if the store refuses the set.
   */
  change(set: Partial<ChangeSet>): number {
    const { outcome } = this.apply(set);
    if (outcome.kind === 'done') return outcome.revision;
    throw new Error(`refused: ${JSON.stringify(outcome.refusal)}`);
  }

  /** Creates a node in the store, with defaults for the fields that are not given. */
  node(id: string, fields: Partial<Node> = {}): number {
    return this.change({
      ops: [createOp({ kind: 'node', value: newNode({ id, ...fields }) })],
    });
  }

  /** Creates a service in the store. By default its name is its id. */
  service(id: string, fields: Partial<Service> = {}): number {
    const value = newService({ id, spec: newServiceSpec({ name: id }), ...fields });
    return this.change({ ops: [createOp({ kind: 'service', value })] });
  }

  /** Creates a task in the store, with its service's current spec. */
  task(id: string, fields: Partial<Task> & { readonly serviceId: string }): number {
    return this.change({
      ops: [createOp({ kind: 'task', value: newTask({ id, slot: 1, ...fields }) })],
    });
  }

  /** Fills in a partial change set with a default id, actor, reason and wall time. */
  complete(set: Partial<ChangeSet>): ChangeSet {
    this.#sets += 1;
    return newChangeSet({
      id: `set-${this.#sets}`,
      actor: 'user:test',
      reason: 'test',
      wallMs: this.wallMs,
      ...set,
    });
  }
}

/**
 * Builds a store operation that replaces one facet (a separately written part) of the row `key`.
 * The kind of `value` selects the facet.
 */
export function putValue(key: string, value: PutValue): Op {
  return putOp({ ...homeOf[value.kind], key }, value);
}
