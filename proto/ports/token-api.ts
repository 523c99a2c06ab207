import type { ApiRole } from '../../common/pure/access/api-roles.ts';
import type { RequestContext } from '../../common/ports/api-call.ts';
import type { StackScope } from '../../common/pure/access/stack-scope.ts';

/** An API token, without its secret. Times are milliseconds since the Unix epoch. */
export interface TokenView {
  readonly id: string;
  readonly name: string;
  readonly role: ApiRole;
  readonly kind: Credential['kind'];
  readonly createdAtMs: number;
  /** 0 when the token never expires. */
  readonly expiresAtMs: number;
  /** Set for a stack token. */
  readonly scope?: StackScope | undefined;
}

export interface TokenRequest {
  readonly name: string;
  readonly role: ApiRole;
  /** Lifetime; 0 for a token that never expires. */
  readonly ttlMs: number;
  readonly scope?: StackScope | undefined;
  readonly kind: Credential['kind'];
}

/** A new token with its bearer secret, or with its client certificate and key. The cluster stores only a digest. */
export interface CreatedToken {
  readonly id: string;
  readonly secret?: string;
  readonly certificatePem?: string;
  readonly keyPem?: string;
}

/** What a remote caller presents. The TLS handshake has proved that the caller holds a certificate's key. */
export type Credential =
  | { readonly kind: 'bearer'; readonly secret: string }
  | { readonly kind: 'certificate'; readonly der: Uint8Array };

/** A request for the TLS certificate of a manager's remote API. */
export interface ServerCertificateRequest {
  readonly publicKeySpki: Uint8Array;
  /** Host names and IP addresses. */
  readonly names: readonly string[];
  readonly validityMs: number;
}

/** The credentials of the remote API. Lookups and errors are as `ClusterApi` describes them. */
export interface TokenApi {
  create(context: RequestContext, request: TokenRequest): Promise<CreatedToken>;
  list(context: RequestContext): Promise<readonly TokenView[]>;
  remove(context: RequestContext, ref: string): Promise<void>;
  /** Finds the token of a credential in this manager's state, which may be stale. Undefined if it is unknown or has expired. */
  find(credential: Credential): TokenView | undefined;
  /** Like `find`, but linearizable: a token that was removed before the call is not found. */
  verify(credential: Credential, signal: AbortSignal): Promise<TokenView | undefined>;
  /** True while the cluster's label turns the remote API on, by this manager's own state. */
  isApiOn(): boolean;
  /** PEM of the root CA that `signServer` signs with now. */
  rootPem(): string;
  /** Signs a server certificate, which is no node certificate. Returns the chain as PEM. */
  signServer(request: ServerCertificateRequest): Promise<string>;
}
