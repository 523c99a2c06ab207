import type { SecretSpec } from '../gen/specs.ts';
import type { FileKind } from '../../common/pure/docker/file-references.ts';
import type { Filters, ObjectMeta, RequestContext, RowList } from '../../common/ports/api-call.ts';

/** A secret or a config as the API shows it. */
export interface SecretView {
  readonly meta: ObjectMeta;
  readonly spec: SecretSpec;
  /** The data of a config. Always undefined for a secret. */
  readonly data: Uint8Array | undefined;
}

/** A secret or a config as a user sends it. */
export interface SecretInput {
  readonly spec: SecretSpec;
  /** The secret's or config's data. In an update, empty means unchanged. */
  readonly data: Uint8Array;
}

/** The secrets of a cluster, or its configs. Lookups and errors are as `ClusterApi` describes them. */
export interface SecretApi {
  /** Creates a secret or config, and returns its id. */
  create(context: RequestContext, input: SecretInput): Promise<string>;
  list(context: RequestContext, filters: Filters): Promise<RowList<SecretView>>;
  get(context: RequestContext, ref: string): Promise<SecretView>;
  /** Replaces the labels. `invalidSpec` when the name or the data differs. */
  update(context: RequestContext, ref: string, version: number, input: SecretInput): Promise<void>;
  /** Removes a secret or config. Fails with `invalidSpec` while a service's spec references it. */
  remove(context: RequestContext, ref: string): Promise<void>;
}

export type SecretApis = Readonly<Record<FileKind, SecretApi>>;
