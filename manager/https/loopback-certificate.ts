import { toPem } from '../ca/pem.ts';
import { apiTemplate } from '../ca/templates.ts';
import type { IssuedCertificate } from './internal-ca.ts';
import type { RouteSigner } from './port.ts';

/** A self-signed certificate for the relay that one run of lego talks to. */
export async function loopbackCertificate(
  signer: RouteSigner,
  nowMs: number,
): Promise<IssuedCertificate> {
  const template = apiTemplate({ names: ['127.0.0.1'], nowMs, validityMs: 86_400_000 });
  const { certificateDer, privateKeyPkcs8 } = await signer.newSelfSigned(template);
  return { chainPem: toPem('CERTIFICATE', certificateDer), keyPkcs8: privateKeyPkcs8 };
}
