import { encodeBase64 } from '../../common/pure/base64.ts';
import { ShoalError } from '../../common/pure/errors.ts';
import { encodeUtf8 } from '../../common/pure/utf8.ts';
import type { RequestContext } from '../../common/ports/api-call.ts';
import type {
  Credential,
  ServerCertificateRequest,
  TokenApi,
  TokenRequest,
  TokenView,
} from '../../common/ports/token-api.ts';
import { type AuthorityKeys, Table } from '../../proto/gen/objects.ts';
import { newApiTokenSpec } from '../../proto/gen/specs.ts';
import { toPem } from '../ca/pem.ts';
import { apiServerTemplate } from '../ca/templates.ts';
import { digestKey } from '../store/tables/api-tokens.ts';
import { createTokenChange, removeTokenChange, tokenView } from './api-token.ts';
import type { CaParts } from './ca-update.ts';
import { submitAnyway, submitChange, type SubmitParts } from './submit.ts';

/** Lets secret scanners recognise a bearer token. */
const secretPrefix = 'shoal_';
/** Random bytes of a bearer token. With that many, one round of SHA-256 is enough to protect the stored form. */
const secretBytes = 33;

interface TokenParts extends SubmitParts {
  readonly ca: CaParts;
}

/** The use cases of API tokens on one manager. */
export class TokenControl implements TokenApi {
  readonly #parts: TokenParts;
  readonly #newId: () => string;

  constructor(parts: TokenParts, newId: () => string) {
    this.#parts = parts;
    this.#newId = newId;
  }

  async create(
    context: RequestContext,
    { name, role, ttlMs, certificateDer: der }: TokenRequest,
  ): Promise<{ readonly id: string; readonly secret: string }> {
    const secret = der === undefined ? this.#newSecret() : '';
    const spec = newApiTokenSpec({
      name,
      role,
      isCertificate: der !== undefined,
      digest: this.#digest(
        der === undefined ? { kind: 'bearer', secret } : { kind: 'certificate', der },
      ),
      expiresAtMs: ttlMs === 0 ? 0 : Math.floor(this.#parts.ca.clock.wallMs()) + ttlMs,
    });
    const id = this.#newId();
    await submitChange(this.#parts, context, (view) => createTokenChange(view, id, spec));
    return { id, secret };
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
    return token.expiresAtMs === 0 || ca.clock.wallMs() < token.expiresAtMs ? token : undefined;
  }

  async verify(credential: Credential, signal: AbortSignal): Promise<TokenView | undefined> {
    await this.#parts.proposer.barrier(signal);
    return this.find(credential);
  }

  rootPem(): string {
    return toPem('CERTIFICATE', this.#keys().rootCertificateDer);
  }

  /** The chain includes the last cross-signed root, so clients that trust the root before the last rotation keep working. */
  async signServer(request: ServerCertificateRequest): Promise<string> {
    const { signer, clock } = this.#parts.ca;
    const keys = this.#keys();
    const der = await signer.sign(
      apiServerTemplate({ ...request, nowMs: clock.wallMs() }),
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

  #newSecret(): string {
    const text = encodeBase64(this.#parts.ca.entropy.bytes(secretBytes));
    return secretPrefix + text.replaceAll('+', '-').replaceAll('/', '_');
  }

  #digest(credential: Credential): string {
    const bytes = credential.kind === 'bearer' ? encodeUtf8(credential.secret) : credential.der;
    return encodeBase64(this.#parts.ca.signer.sha256(bytes));
  }
}
