import { type ClusterId, asId, type NodeId } from '../../common/pure/ids.ts';
import { NodeEntropy } from '../../common/platform/entropy.ts';
import type { NodeCredentials } from '../../common/platform/tls/credentials.ts';
import { type NewAuthority, createAuthority } from '../../manager/ca/authority.ts';
import { toPem } from '../../manager/ca/pem.ts';
import type { CertificateTemplate, Issuer, KeyPair } from '../../manager/ca/port.ts';
import { X509Signer } from '../../manager/ca/signer/x509-signer.ts';
import { nodeTemplate } from '../../manager/ca/templates.ts';

/** A 25-character object id made of `name` padded with zeros. */
export function paddedId<Kind extends string>(name: string) {
  return asId<Kind>(name.padEnd(25, '0'));
}

/** A certificate and its private key, in both PEM and binary form. */
export interface IssuedCertificate extends NodeCredentials {
  readonly certificateDer: Uint8Array;
  readonly keys: KeyPair;
}

interface NodeWish {
  readonly nodeId: NodeId;
  readonly role?: 'manager' | 'worker';
  readonly raftId?: number;
  readonly clusterId?: ClusterId;
  /** Certificate fields that override the defaults of a node certificate. */
  readonly change?: Partial<CertificateTemplate>;
  /** The issuer that signs the certificate instead of the root CA. */
  readonly issuer?: Issuer;
}

/** A root CA for tests that issues real X.509 node certificates. */
export class TestAuthority {
  readonly clusterId: ClusterId;
  readonly foundation: NewAuthority;
  readonly #signer: X509Signer;

  private constructor(clusterId: ClusterId, foundation: NewAuthority, signer: X509Signer) {
    this.clusterId = clusterId;
    this.foundation = foundation;
    this.#signer = signer;
  }

  static async found(
    clusterId: ClusterId = paddedId<'cluster'>('cluster'),
  ): Promise<TestAuthority> {
    const signer = new X509Signer();
    const foundation = await createAuthority(signer, new NodeEntropy(), Date.now());
    return new TestAuthority(clusterId, foundation, signer);
  }

  get rootPem(): string {
    return this.foundation.trustRootPem;
  }

  async issue(wish: NodeWish): Promise<IssuedCertificate> {
    const role = wish.role ?? 'worker';
    const template = nodeTemplate({
      nodeId: wish.nodeId,
      clusterId: wish.clusterId ?? this.clusterId,
      role,
      raftId: wish.raftId ?? (role === 'manager' ? 7 : 0),
      nowMs: Date.now(),
      validityMs: 86_400_000,
    });
    const keys = await this.#signer.newKeyPair();
    const { rootCertificateDer, rootKeyPkcs8 } = this.foundation.keys;
    const certificateDer = await this.#signer.sign(
      { ...template, ...wish.change },
      keys.publicKeySpki,
      wish.issuer ?? { certificateDer: rootCertificateDer, privateKeyPkcs8: rootKeyPkcs8 },
    );
    return {
      certificateDer,
      keys,
      certificatePem: toPem('CERTIFICATE', certificateDer),
      privateKeyPem: toPem('PRIVATE KEY', keys.privateKeyPkcs8),
      trustRootPem: this.rootPem,
    };
  }
}
