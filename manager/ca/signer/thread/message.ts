import type { CertificateTemplate, Issuer, NextRoot, NextRootRequest } from '../../port.ts';

/** A call of the signer's method of the same name. */
export type SigningJob =
  | {
      readonly kind: 'sign';
      readonly template: CertificateTemplate;
      readonly publicKeySpki: Uint8Array;
      readonly issuer: Issuer;
    }
  | { readonly kind: 'newSelfSigned'; readonly template: CertificateTemplate }
  | { readonly kind: 'signingRequest'; readonly host: string; readonly keyPkcs8: Uint8Array }
  | { readonly kind: 'nextRoot'; readonly request: NextRootRequest };

export type SigningResult = Uint8Array | Issuer | NextRoot | string;

export interface SigningRequest {
  readonly id: number;
  readonly job: SigningJob;
}

export interface SigningAnswer {
  readonly id: number;
  /** What the method returned, or threw. */
  readonly result: SigningResult | Error;
}
