import { ShoalError } from '../../common/pure/errors.ts';
import type { Op, Read } from '../../proto/gen/changeset.ts';
import {
  Facet,
  newCertificate,
  newCertificateState,
  Table,
  type CertificateState,
} from '../../proto/gen/objects.ts';
import { reasonWith } from '../reports/timeline/reasons.ts';
import type { ProposerPort } from '../proposer/port.ts';
import { createOp, deleteOp, putOp, readOf } from '../store/ops.ts';
import type { StoreView } from '../store/view.ts';
import { LeaderWriter, type LeaderWriterParts } from '../leader/leader-writer.ts';

export const accountId = 'acme-account';
export const internalCaId = 'internal-ca';
/** `CertificateState.issuer` for the internal CA. */
export const internalIssuer = 'internal';
const hostPrefix = 'host/';

export function hostId(host: string): string {
  return hostPrefix + host;
}

/** Returns the hosts that have a row. */
export function storedHosts(view: StoreView): string[] {
  const ids = view.rows(Table.certificates).map(({ id }) => id);
  return ids.filter((id) => id.startsWith(hostPrefix)).map((id) => id.slice(hostPrefix.length));
}

/** Returns a row's state, which is empty if there is no such row. */
export function stateOf(view: StoreView, id: string): CertificateState {
  return view.row(Table.certificates, id)?.state ?? newCertificateState();
}

/** Replaces a row's state, or creates the row. */
export function stateOp(view: StoreView, id: string, state: CertificateState): Op {
  const facet = { table: Table.certificates, key: id, facet: Facet.lifecycle };
  return view.row(Table.certificates, id) === undefined
    ? createOp({ kind: 'certificate', value: newCertificate({ id, state }) })
    : putOp(facet, { kind: 'certificateState', value: state });
}

/** The precondition that a row is unchanged, or still absent. */
export function rowRead(view: StoreView, id: string): Read {
  const version = view.row(Table.certificates, id)?.rowVersion ?? 0;
  return readOf({ table: Table.certificates, key: id, facet: Facet.row }, version);
}

/** Reads and writes the certificates table for the leader of one term. Writes throw ShoalError `unavailable` unless they were applied. */
export class CertificateRecords {
  readonly #proposer: ProposerPort;
  readonly #writer: LeaderWriter;

  constructor(parts: LeaderWriterParts, term: number) {
    this.#proposer = parts.proposer;
    this.#writer = new LeaderWriter(parts, term, 'certificates');
  }

  has(id: string): boolean {
    return this.#proposer.view.row(Table.certificates, id) !== undefined;
  }

  get(id: string): CertificateState {
    return stateOf(this.#proposer.view, id);
  }

  /** Changes some fields of a row, and creates the row if needed. */
  async update(
    id: string,
    fields: Partial<CertificateState>,
    reason: string,
    signal: AbortSignal,
  ): Promise<void> {
    const op = stateOp(this.#proposer.view, id, { ...this.get(id), ...fields });
    await this.#submit(id, op, reason, signal);
  }

  /** Returns a row that is written once, and creates it if needed. Of two concurrent callers, both get the row of the first. */
  async getOrCreate(
    id: string,
    create: () => Promise<Partial<CertificateState>> | Partial<CertificateState>,
    signal: AbortSignal,
  ): Promise<CertificateState> {
    if (this.has(id)) return this.get(id);
    const value = newCertificate({ id, state: newCertificateState(await create()) });
    try {
      await this.#submit(id, createOp({ kind: 'certificate', value }), 'key created', signal);
    } catch (error) {
      if (!this.has(id)) throw error;
    }
    return this.get(id);
  }

  async delete(id: string, signal: AbortSignal): Promise<void> {
    await this.#submit(id, deleteOp(Table.certificates, id), 'certificate removed', signal);
  }

  async #submit(id: string, op: Op, reason: string, signal: AbortSignal): Promise<void> {
    const reads = [rowRead(this.#proposer.view, id)];
    const write = { reason: reasonWith(reason, id.replace(hostPrefix, '')), reads, ops: [op] };
    const outcome = await this.#writer.submit(write, signal);
    if (outcome.kind !== 'done')
      throw new ShoalError('unavailable', `the managers did not store ${id}: ${outcome.kind}`);
  }
}
