import { parentPort } from 'node:worker_threads';

import { invariant } from '../../../../common/pure/invariant.ts';
import { X509Signer } from '../x509-signer.ts';
import type { SigningAnswer, SigningRequest } from './message.ts';

/** Entry point of the worker thread that signs certificates. */
const port = parentPort;
invariant(port !== null, 'runs as a thread only');
const signer = new X509Signer();

async function answer({ id, job }: SigningRequest): Promise<SigningAnswer> {
  try {
    if (job.kind === 'newKeyPair') return { id, result: await signer.newKeyPair() };
    if (job.kind === 'selfSign')
      return { id, result: await signer.selfSign(job.template, job.keys) };
    if (job.kind === 'describe') return { id, result: signer.describe(job.certificateDer) };
    if (job.kind === 'newSelfSigned')
      return { id, result: await signer.newSelfSigned(job.template) };
    if (job.kind === 'signingRequest')
      return { id, result: await signer.signingRequest(job.host, job.keyPkcs8) };
    if (job.kind === 'nextRoot') return { id, result: await signer.nextRoot(job.request) };
    return { id, result: await signer.sign(job.template, job.publicKeySpki, job.issuer) };
  } catch (error) {
    return { id, result: error instanceof Error ? error : new Error(String(error)) };
  }
}

port.on('message', (request: SigningRequest) => {
  void answer(request).then((message) => {
    port.postMessage(message);
  });
});
