import type { Filters, RequestContext, RowList } from '../../../proto/ports/cluster-api.ts';
import type { SecretApi, SecretInput, SecretView } from '../../../proto/ports/secret-api.ts';
import type { FileKind } from '../../../common/pure/docker/file-references.ts';
import type { SecretRow } from '../../store/tables/secrets.ts';
import { ViewList } from '../row-list.ts';
import {
  createSecretChange,
  filterSecrets,
  findSecret,
  removeSecretChange,
  updateSecretChange,
} from './secret.ts';
import { submitAnyway, submitChange, type SubmitParts } from '../../proposer/submit.ts';
import { viewFor } from '../../access/scope/scoped-view.ts';

/** Implements the API for secrets, or for configs, on a manager. */
export class SecretControl implements SecretApi {
  readonly #kind: FileKind;
  readonly #parts: SubmitParts;
  readonly #newId: () => string;

  constructor(kind: FileKind, parts: SubmitParts, newId: () => string) {
    this.#kind = kind;
    this.#parts = parts;
    this.#newId = newId;
  }

  create(context: RequestContext, input: SecretInput): Promise<string> {
    const id = this.#newId();
    return submitChange(this.#parts, context, (view) =>
      createSecretChange(view, this.#kind, id, input),
    );
  }

  async list(context: RequestContext, filters: Filters): Promise<RowList<SecretView>> {
    const { proposer } = this.#parts;
    await proposer.barrier(context.signal);
    const rows = filterSecrets(viewFor(proposer.view, context), this.#kind, filters);
    return new ViewList(rows, (row) => this.#viewOf(row));
  }

  async get(context: RequestContext, ref: string): Promise<SecretView> {
    const { proposer } = this.#parts;
    await proposer.barrier(context.signal);
    return this.#viewOf(findSecret(viewFor(proposer.view, context), this.#kind, ref));
  }

  update(context: RequestContext, ref: string, version: number, input: SecretInput): Promise<void> {
    return submitChange(this.#parts, context, (view) =>
      updateSecretChange(view, this.#kind, ref, { ...input, version }),
    );
  }

  remove(context: RequestContext, ref: string): Promise<void> {
    return submitAnyway(this.#parts, context, (view) => removeSecretChange(view, this.#kind, ref));
  }

  /** The data of a secret does not leave the control API. */
  #viewOf({ id, specVersion, createdAtMs, updatedAtMs, spec, content }: SecretRow): SecretView {
    const meta = { id, version: specVersion, createdAtMs, updatedAtMs };
    return { meta, spec, data: this.#kind === 'config' ? content.data : undefined };
  }
}
