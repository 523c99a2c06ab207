import { toPem } from '../../../manager/ca/pem.ts';
import { X509Signer } from '../../../manager/ca/signer/x509-signer.ts';
import { apiTemplate } from '../../../manager/ca/templates.ts';

/** A self-signed certificate for some host names or addresses that is valid for a day, and its key. */
export async function selfSignedPem(
  names: readonly string[],
  lifetime = { nowMs: Date.now(), validityMs: 86_400_000 },
): Promise<{ chainPem: string; keyPem: string }> {
  const template = apiTemplate({ names, ...lifetime });
  const { certificateDer, privateKeyPkcs8 } = await new X509Signer().newSelfSigned(template);
  return {
    chainPem: toPem('CERTIFICATE', certificateDer),
    keyPem: toPem('PRIVATE KEY', privateKeyPkcs8),
  };
}
