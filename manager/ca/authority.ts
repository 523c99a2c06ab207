import type { ClusterId } from '../../common/pure/ids.ts';
import type { Entropy } from '../../common/ports/entropy.ts';
import { newAuthorityKeys } from '../../proto/gen/objects.ts';
import type { AuthorityKeys } from '../../proto/gen/objects.ts';
import { newJoinToken } from './join-token.ts';
import { toPem } from './pem.ts';
import type { CertificateSigner, KeyPair } from './port.ts';
import { defaultNodeCertificateMs, nodeTemplate, rootTemplate } from './templates.ts';
import type { NodeCertificateRequest } from './templates.ts';

/** The root CA and join tokens of a new cluster. */
export interface NewAuthority {
  readonly keys: AuthorityKeys;
  readonly trustRootPem: string;
  readonly issuerSubject: Uint8Array;
  readonly issuerPublicKey: Uint8Array;
}

/** Creates the root CA and the two join tokens of a new cluster. */
export async function createAuthority(
  signer: CertificateSigner,
  entropy: Entropy,
  wallMs: number,
): Promise<NewAuthority> {
  const rootKeys = await signer.newKeyPair();
  const rootDer = await signer.selfSign(rootTemplate(wallMs), rootKeys);
  const rootDigest = signer.sha256(rootDer);
  const { subject, publicKey } = await signer.describe(rootDer);
  return {
    keys: newAuthorityKeys({
      rootCertificateDer: rootDer,
      rootKeyPkcs8: rootKeys.privateKeyPkcs8,
      workerJoinToken: newJoinToken(rootDigest, entropy),
      managerJoinToken: newJoinToken(rootDigest, entropy),
    }),
    trustRootPem: toPem('CERTIFICATE', rootDer),
    issuerSubject: subject,
    issuerPublicKey: publicKey,
  };
}

/** Signs a node's public key: with the new root while a rotation is in progress. */
export async function signNode(
  signer: Pick<CertificateSigner, 'sign'>,
  keys: AuthorityKeys,
  request: NodeCertificateRequest & { readonly publicKeySpki: Uint8Array },
): Promise<Uint8Array> {
  const { rootCertificateDer, rootKeyPkcs8 } = keys.rotation ?? keys;
  const issuer = { certificateDer: rootCertificateDer, privateKeyPkcs8: rootKeyPkcs8 };
  return signer.sign(nodeTemplate(request), request.publicKeySpki, issuer);
}

/** A key pair and the certificate for it. */
export interface IssuedCredentials {
  readonly keys: KeyPair;
  readonly certificateDer: Uint8Array;
}

/** Generates a key pair and a manager certificate for the node that initialises the cluster. */
export async function issueNode(
  signer: CertificateSigner,
  keys: AuthorityKeys,
  request: {
    readonly nodeId: NodeCertificateRequest['nodeId'];
    readonly clusterId: ClusterId;
    readonly raftId: number;
    readonly wallMs: number;
    /** Lifetime of the certificate; 90 days by default. */
    readonly validityMs?: number;
  },
): Promise<IssuedCredentials> {
  const nodeKeys = await signer.newKeyPair();
  const certificateDer = await signNode(signer, keys, {
    nodeId: request.nodeId,
    clusterId: request.clusterId,
    role: 'manager',
    raftId: request.raftId,
    nowMs: request.wallMs,
    validityMs: request.validityMs ?? defaultNodeCertificateMs,
    publicKeySpki: nodeKeys.publicKeySpki,
  });
  return { keys: nodeKeys, certificateDer };
}
