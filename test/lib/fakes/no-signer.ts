import type { CertificateSigner, NodeSigner } from '../../../manager/ca/port.ts';
import type { CaParts } from '../../../manager/controlapi/cluster/ca-update.ts';
import { notFaked } from './not-faked.ts';
import { VirtualClock } from './virtual-clock.ts';

/** A stub certificate signer without cryptography, for tests that do not check certificates. */
export const noSigner: CertificateSigner & NodeSigner = {
  newKeyPair: notFaked('newKeyPair'),
  selfSign: notFaked('selfSign'),
  newSelfSigned: notFaked('newSelfSigned'),
  sign: () => Promise.resolve(new Uint8Array([1])),
  nextRoot: () => Promise.resolve('no roots here'),
  verifyProof: () => undefined,
  isPublicKey: () => Promise.resolve(true),
  sha256: (bytes) => Uint8Array.from({ length: 32 }, (_, at) => bytes[at + 27] ?? at),
  describe: () => ({ subject: new Uint8Array(), publicKey: new Uint8Array() }),
};

/** Stub CA dependencies, for tests of the control API that never rotate the root CA. */
export const noCa: CaParts = {
  signer: noSigner,
  entropy: { bytes: (length) => new Uint8Array(length).fill(1) },
  clock: new VirtualClock(),
};
