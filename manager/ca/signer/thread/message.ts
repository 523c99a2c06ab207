import type { X509Signer } from '../x509-signer.ts';

/** The methods that run in the thread. */
export type SigningJobs = Omit<X509Signer, 'isPublicKey' | 'sha256' | 'verifyProof'>;

export interface SigningRequest {
  readonly id: number;
  readonly method: keyof SigningJobs;
  readonly args: readonly unknown[];
}

export interface SigningAnswer {
  readonly id: number;
  /** What the method returned, or threw. */
  readonly result: unknown;
}
