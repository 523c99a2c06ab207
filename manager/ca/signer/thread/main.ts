import { parentPort } from 'node:worker_threads';

import { invariant } from '../../../../common/pure/invariant.ts';
import { X509Signer } from '../x509-signer.ts';
import type { SigningAnswer, SigningRequest } from './message.ts';

/** Entry point of the worker thread that signs certificates. */
const port = parentPort;
invariant(port !== null, 'runs as a thread only');
const signer = new X509Signer();

async function answer({ id, method, args }: SigningRequest): Promise<SigningAnswer> {
  try {
    return { id, result: await Reflect.apply(signer[method], signer, args) };
  } catch (error) {
    return { id, result: error instanceof Error ? error : new Error(String(error)) };
  }
}

port.on('message', (request: SigningRequest) => {
  void answer(request).then((message) => {
    port.postMessage(message);
  });
});
