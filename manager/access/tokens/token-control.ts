import { apiCommonName } from '../../../common/pure/access/api-roles.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import type { RequestContext } from '../../../common/ports/api-call.ts';
import type {
  CreatedToken,
  Credential,
  ServerCertificateRequest,
  TokenApi,
  TokenRequest,
  TokenView,
} from '../../../proto/ports/token-api.ts';
import { type AuthorityKeys, Table } from '../../../proto/gen/objects.ts';
import { newApiTokenSpec } from '../../../proto/gen/specs.ts';
import { toPem } from '../../ca/pem.ts';
import { apiTemplate } from '../../ca/templates.ts';
import { digestKey } from '../../store/tables/api-tokens.ts';
import { createTokenChange, removeTokenChange, tokenView } from './api-token.ts';
import { submitAnyway, submitChange } from '../../proposer/submit.ts';
import { checkScope } from './token-scope.ts';
import { apiLabel } from '../../../common/pure/labels/labels.ts';
import type { ControlParts } from '../../controlapi/control-parts.ts';

/** Lets secret scanners recognise a bearer token. */
const secretPrefix = 'shoal_';
/** Random bytes of a bearer token. With that many, one round of SHA-256 is enough to protect the stored form. */
const secretBytes = 33;

/** Lifetime of the certificate of a token that never expires: 20 years. */
const unlimitedCertificateMs = 20 * 365 * 24 * 3_600_000;

/** A credential as the manager checks it, and as its owner receives it. */
type NewCredential = readonly [Credential, Omit<CreatedToken, 'id'>];

interface TokenParts extends ControlParts {
  /** The host's own clock. After an outage it is ahead of cluster time until the leader's step. */
  readonly hostWallMs?: () => number;
}

/** The use cases of API tokens on one manager. */
export class TokenControl implements TokenApi {
  readonly #parts: TokenParts;

  constructor(parts: TokenParts) {
    this.#parts = parts;
  }

  async create(context: RequestContext, request: TokenRequest): Promise<CreatedToken> {
    const { name, role, kind, ttlMs, scope } = request;
    if (scope !== undefined) checkScope(role, scope);
    const nowMs = Math.floor(this.#parts.ca.clock.wallMs());
    const [credential, issued] =
      kind === 'bearer' ? this.#newBearer() : await this.#newCertificate(nowMs, ttlMs);
    const spec = newApiTokenSpec({
      name,
      role,
      isCertificate: kind === 'certificate',
      digest: this.#digest(credential),
      expiresAtMs: ttlMs === 0 ? 0 : nowMs + ttlMs,
      stacks: [...new Set(scope?.stacks)],
      grants: [...new Set(scope?.grants)],
    });
    const id = this.#parts.newServiceId();
    await submitChange(this.#parts, context, (view) => createTokenChange(view, id, spec));
    return { id, ...issued };
  }

  async list(context: RequestContext): Promise<readonly TokenView[]> {
    const { proposer } = this.#parts;
    await proposer.barrier(context.signal);
    return proposer.view.rows(Table.apiTokens).map(tokenView);
  }

  remove(context: RequestContext, ref: string): Promise<void> {
    return submitAnyway(this.#parts, context, (view) => removeTokenChange(view, ref));
  }

  find(credential: Credential): TokenView | undefined {
    const { proposer, ca } = this.#parts;
    const [row] = proposer.view.rowsBy(Table.apiTokens, digestKey(this.#digest(credential)));
    const token = row === undefined ? undefined : tokenView(row);
    // A certificate is public, so its bytes must not pass as a bearer token.
    if (token?.kind !== credential.kind) return undefined;
    const nowMs = Math.max(ca.clock.wallMs(), this.#parts.hostWallMs?.() ?? 0);
    return token.expiresAtMs === 0 || nowMs < token.expiresAtMs ? token : undefined;
  }

  async verify(credential: Credential, signal: AbortSignal): Promise<TokenView | undefined> {
    await this.#parts.proposer.barrier(signal);
    return this.find(credential);
  }

  isApiOn(): boolean {
    return this.#parts.proposer.view.cluster()?.spec.labels.get(apiLabel) === 'on';
  }

  rootPem(): string {
    return toPem('CERTIFICATE', this.#keys().rootCertificateDer);
  }

  /** The chain includes the last cross-signed root, so clients that trust the root before the last rotation keep working. */
  async signServer(request: ServerCertificateRequest): Promise<string> {
    const { signer, clock } = this.#parts.ca;
    const keys = this.#keys();
    const der = await signer.sign(
      apiTemplate({ ...request, nowMs: this.#parts.hostWallMs?.() ?? clock.wallMs() }),
      request.publicKeySpki,
      { certificateDer: keys.rootCertificateDer, privateKeyPkcs8: keys.rootKeyPkcs8 },
    );
    const chain = [der, ...keys.crossSignedDer.slice(-1)];
    return chain.map((certificate) => toPem('CERTIFICATE', certificate)).join('');
  }

  #keys(): AuthorityKeys {
    const keys = this.#parts.proposer.view.authority()?.keys;
    if (keys === undefined) throw new ShoalError('unavailable', 'the manager has no root CA yet');
    return keys;
  }

  #newBearer(): NewCredential {
    const text = this.#parts.ca.entropy.bytes(secretBytes).toBase64({ alphabet: 'base64url' });
    const secret = secretPrefix + text;
    return [{ kind: 'bearer', secret }, { secret }];
  }

  /** Self-signed, so that it passes no handshake with the cluster's own ports. Only the stored digest makes it a credential. */
  async #newCertificate(nowMs: number, ttlMs: number): Promise<NewCredential> {
    const validityMs = ttlMs === 0 ? unlimitedCertificateMs : ttlMs;
    const template = apiTemplate({ names: [apiCommonName], nowMs, validityMs });
    const { certificateDer, privateKeyPkcs8 } = await this.#parts.ca.signer.newSelfSigned(template);
    const certificatePem = toPem('CERTIFICATE', certificateDer);
    const keyPem = toPem('PRIVATE KEY', privateKeyPkcs8);
    return [
      { kind: 'certificate', der: certificateDer },
      { certificatePem, keyPem },
    ];
  }

  #digest(credential: Credential): string {
    const bytes =
      credential.kind === 'bearer' ? new TextEncoder().encode(credential.secret) : credential.der;
    return this.#parts.ca.signer.sha256(bytes).toBase64();
  }
}
