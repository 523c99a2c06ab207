import { setImmediate as nextTurn } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';

import type {
  CertificateSigner,
  CertificateTemplate,
  Issuer,
  IssuerInfo,
  KeyPair,
  NextRoot,
  NextRootRequest,
  NodeSigner,
} from '../port.ts';
import { isPublicKey, sha256 } from './public-key.ts';
import type { SigningAnswer, SigningJobs, SigningRequest } from './thread/message.ts';
import { verifyProof } from './verify-proof.ts';

/** `main.ts` where TypeScript runs directly, `main.js` in a build. */
const entry = new URL(
  import.meta.url.endsWith('.ts') ? './thread/main.ts' : './thread/main.js',
  import.meta.url,
);
/** How long the signing thread stays alive without work, in milliseconds. */
const idleMs = 30_000;

/**
 * Signs certificates in a worker thread that is started on demand. Loading the X.509 library takes
 * 250 ms and 20 MB, which must not block a leader when a node joins.
 */
export class ThreadSigner implements CertificateSigner, NodeSigner {
  readonly isPublicKey: NodeSigner['isPublicKey'] = isPublicKey;
  readonly sha256: NodeSigner['sha256'] = sha256;
  readonly verifyProof: NodeSigner['verifyProof'] = verifyProof;
  readonly #waiting = new Map<number, PromiseWithResolvers<unknown>>();
  #worker: Worker | undefined;
  #idle: NodeJS.Timeout | undefined;
  #id = 0;

  async newKeyPair(): Promise<KeyPair> {
    return await this.#run('newKeyPair');
  }

  async selfSign(template: CertificateTemplate, keys: KeyPair): Promise<Uint8Array> {
    return await this.#run('selfSign', template, keys);
  }

  async describe(certificateDer: Uint8Array): Promise<IssuerInfo> {
    return await this.#run('describe', certificateDer);
  }

  async sign(
    template: CertificateTemplate,
    publicKeySpki: Uint8Array,
    issuer: Issuer,
  ): Promise<Uint8Array> {
    return await this.#run('sign', template, publicKeySpki, issuer);
  }

  async nextRoot(request: NextRootRequest): Promise<NextRoot | string> {
    return await this.#run('nextRoot', request);
  }

  async newSelfSigned(template: CertificateTemplate): Promise<Issuer> {
    return await this.#run('newSelfSigned', template);
  }

  async signingRequest(host: string, keyPkcs8: Uint8Array): Promise<Uint8Array> {
    return await this.#run('signingRequest', host, keyPkcs8);
  }

  async #run<Name extends keyof SigningJobs>(
    method: Name,
    ...args: Parameters<SigningJobs[Name]>
  ): Promise<Awaited<ReturnType<SigningJobs[Name]>>> {
    // Yield first: starting a thread takes several time slices, and the caller's slice has just
    // applied the node's join.
    if (this.#worker === undefined) await nextTurn();
    clearTimeout(this.#idle);
    this.#worker ??= this.#start();
    this.#id += 1;
    const request: SigningRequest = { id: this.#id, method, args };
    const answer = Promise.withResolvers<unknown>();
    this.#waiting.set(request.id, answer);
    this.#worker.postMessage(request);
    return (await answer.promise) as Awaited<ReturnType<SigningJobs[Name]>>;
  }

  #start(): Worker {
    const worker = new Worker(entry, { name: 'signer' });
    worker.on('message', ({ id, result }: SigningAnswer) => {
      const answer = this.#waiting.get(id);
      this.#waiting.delete(id);
      if (result instanceof Error) answer?.reject(result);
      else answer?.resolve(result);
      if (this.#waiting.size === 0) this.#endLater(worker);
    });
    worker.on('error', (error) => {
      this.#ended(worker, error);
    });
    worker.on('exit', () => {
      this.#ended(worker, new Error('the signing thread ended'));
    });
    // Unref last, because adding a message listener refs the worker again.
    worker.unref();
    return worker;
  }

  #endLater(worker: Worker): void {
    this.#idle = setTimeout(() => {
      this.#worker = undefined;
      void worker.terminate();
    }, idleMs).unref();
  }

  /** Fails the pending requests of a thread that ended. The next request starts a new thread. */
  #ended(worker: Worker, error: unknown): void {
    if (this.#worker !== worker) return;
    this.#worker = undefined;
    for (const answer of this.#waiting.values()) answer.reject(error);
    this.#waiting.clear();
  }
}
