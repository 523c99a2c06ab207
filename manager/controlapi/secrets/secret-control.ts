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
import { submitAnyway, submitChange } from '../../proposer/submit.ts';
import { viewFor } from '../../access/scope/scoped-view.ts';
import type { ControlParts } from '../control-parts.ts';
import { freshView } from '../fresh-view.ts';

/** Implements the API for secrets, or for configs, on a manager. */
export class SecretControl implements SecretApi {
  readonly #kind: FileKind;
  readonly #parts: ControlParts;

  constructor(kind: FileKind, parts: ControlParts) {
    this.#kind = kind;
    this.#parts = parts;
  }

  create(context: RequestContext, input: SecretInput): Promise<string> {
    const id = this.#parts.newServiceId();
    return submitChange(this.#parts, context, (view) =>
      createSecretChange(view, this.#kind, id, input),
    );
  }

  async list(context: RequestContext, filters: Filters): Promise<RowList<SecretView>> {
    const view = await freshView(this.#parts, context);
    const rows = filterSecrets(viewFor(view, context), this.#kind, filters);
    return new ViewList(rows, (row) => this.#viewOf(row));
  }

  async get(context: RequestContext, ref: string): Promise<SecretView> {
    const view = await freshView(this.#parts, context);
    return this.#viewOf(findSecret(viewFor(view, context), this.#kind, ref));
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
