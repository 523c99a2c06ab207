import type { GivenRoot } from '../../proto/ports/cluster-api.ts';
import type { PeerIdentity } from '../../common/ports/identity.ts';

/** A certificate's subject, following swarm mode: CN = node id, OU = role, O = cluster id. */
export interface CertificateSubject {
  readonly commonName: string;
  readonly organizationalUnit: string;
  readonly organization: string;
}

/** The content of a certificate. The signer adds only the serial number and the key identifiers. */
export interface CertificateTemplate {
  readonly subject: CertificateSubject;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  /** True for a CA certificate; false for a node's client and server certificate. */
  readonly isAuthority: boolean;
  /** Subject alternative names. An IP address is encoded as one. */
  readonly dnsNames: readonly string[];
}

/** A P-256 key pair. */
export interface KeyPair {
  readonly privateKeyPkcs8: Uint8Array;
  readonly publicKeySpki: Uint8Array;
}

/** A CA certificate and its private key. */
export interface Issuer {
  readonly certificateDer: Uint8Array;
  readonly privateKeyPkcs8: Uint8Array;
}

/**
 * Generates keys and signs certificates. Production uses the platform's cryptography; the simulator
 * has a deterministic implementation.
 */
export interface CertificateSigner {
  newKeyPair(): Promise<KeyPair>;
  selfSign(template: CertificateTemplate, keys: KeyPair): Promise<Uint8Array>;
  sign(
    template: CertificateTemplate,
    publicKeySpki: Uint8Array,
    issuer: Issuer,
  ): Promise<Uint8Array>;
  /** True when `spki` is a valid P-256 public key, with its point on the curve. */
  isPublicKey(spki: Uint8Array): Promise<boolean>;
  sha256(bytes: Uint8Array): Uint8Array;
  /** DER of the subject and of the public key, as `TLSInfo` shows the issuer. */
  describe(certificateDer: Uint8Array): IssuerInfo | Promise<IssuerInfo>;
}

export interface IssuerInfo {
  readonly subject: Uint8Array;
  readonly publicKey: Uint8Array;
}

/** A node certificate whose key the caller has proved to hold. */
export interface ProvenCertificate {
  readonly peer: PeerIdentity;
  readonly publicKeySpki: Uint8Array;
  readonly notBeforeMs: number;
  /** True when one of the given roots signed it. Otherwise its fields are unverified, and only its key is proven. */
  readonly isTrusted: boolean;
}

export interface NextRootRequest {
  readonly current: Issuer;
  /** A user-supplied root CA, or undefined to generate one. */
  readonly given: GivenRoot | undefined;
  readonly wallMs: number;
}

/** A root that can replace the current one. */
export interface NextRoot extends Issuer {
  /** The new root's subject and public key, cross-signed by the current root. */
  readonly crossSignedDer: Uint8Array;
  /** The new root's DER-encoded subject, as `TLSInfo` shows it. */
  readonly subject: Uint8Array;
  readonly publicKey: Uint8Array;
}

/** The cryptography of a running manager. */
export interface NodeSigner extends Pick<CertificateSigner, 'sign' | 'isPublicKey' | 'sha256'> {
  /** Undefined unless `certificateDer` names a node and `proof` was made with its key. */
  verifyProof(
    request: { readonly certificateDer: Uint8Array; readonly proof: Uint8Array },
    rootsDer: readonly Uint8Array[],
  ): ProvenCertificate | undefined;
  /** Generates or validates a root, and cross-signs it. @returns a message when the given root cannot be used */
  nextRoot(request: NextRootRequest): Promise<NextRoot | string>;
  /** Generates a key and signs a certificate for it with that key. */
  newSelfSigned(template: CertificateTemplate): Promise<Issuer>;
}
