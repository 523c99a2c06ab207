import { certificateBackdateMs } from '../../common/pure/cluster/certificate-policy.ts';
import { invariant } from '../../common/pure/invariant.ts';
import { toPem } from '../ca/pem.ts';
import { rootTemplate } from '../ca/templates.ts';
import { pemBlocks } from './pem-blocks.ts';
import type { HttpsPlatform } from './port.ts';
import { internalCaId, type CertificateRecords } from './records.ts';

const leafLifetimeMs = 90 * 86_400_000;

/** A certificate chain and its key, as a CA has just issued them. */
export interface IssuedCertificate {
  readonly chainPem: string;
  readonly keyPkcs8: Uint8Array;
}

interface InternalCaParts {
  readonly platform: HttpsPlatform;
  readonly records: CertificateRecords;
  readonly clusterId: string;
  readonly wallMs: number;
}

/** Signs a certificate for a host, and first creates the internal CA if there is none. The nodes do not trust that CA. */
export async function issueInternal(
  { platform, records, clusterId, wallMs }: InternalCaParts,
  host: string,
  signal: AbortSignal,
): Promise<IssuedCertificate> {
  const subject = { organization: '', organizationalUnit: '' };
  const root = await records.getOrCreate(
    internalCaId,
    async () => {
      const { certificateDer, privateKeyPkcs8 } = await platform.signer.newSelfSigned({
        ...rootTemplate(wallMs),
        subject: { ...subject, commonName: `Shoal internal CA ${clusterId}` },
      });
      return { chainPem: toPem('CERTIFICATE', certificateDer), keyPkcs8: privateKeyPkcs8 };
    },
    signal,
  );
  const certificateDer = pemBlocks(root.chainPem)[0]?.der;
  invariant(certificateDer !== undefined, 'the internal CA has a certificate');
  const { privateKeyPkcs8, publicKeySpki } = platform.newKeyPair();
  const leaf = await platform.signer.sign(
    {
      subject: { ...subject, commonName: 'Shoal route' },
      notBeforeMs: wallMs - certificateBackdateMs,
      notAfterMs: wallMs + leafLifetimeMs,
      isAuthority: false,
      dnsNames: [host],
    },
    publicKeySpki,
    { certificateDer, privateKeyPkcs8: root.keyPkcs8 },
  );
  return { chainPem: toPem('CERTIFICATE', leaf), keyPkcs8: privateKeyPkcs8 };
}
