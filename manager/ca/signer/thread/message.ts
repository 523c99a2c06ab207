import type {
  CertificateTemplate,
  Issuer,
  IssuerInfo,
  KeyPair,
  NextRoot,
  NextRootRequest,
} from '../../port.ts';

/** A call of the signer's method of the same name. */
export type SigningJob =
  | {
      readonly kind: 'sign';
      readonly template: CertificateTemplate;
      readonly publicKeySpki: Uint8Array;
      readonly issuer: Issuer;
    }
  | { readonly kind: 'newKeyPair' }
  | { readonly kind: 'selfSign'; readonly template: CertificateTemplate; readonly keys: KeyPair }
  | { readonly kind: 'describe'; readonly certificateDer: Uint8Array }
  | { readonly kind: 'newSelfSigned'; readonly template: CertificateTemplate }
  | { readonly kind: 'signingRequest'; readonly host: string; readonly keyPkcs8: Uint8Array }
  | { readonly kind: 'nextRoot'; readonly request: NextRootRequest };

export type SigningResult = Uint8Array | Issuer | IssuerInfo | KeyPair | NextRoot | string;

export interface SigningRequest {
  readonly id: number;
  readonly job: SigningJob;
}

export interface SigningAnswer {
  readonly id: number;
  /** What the method returned, or threw. */
  readonly result: SigningResult | Error;
}
