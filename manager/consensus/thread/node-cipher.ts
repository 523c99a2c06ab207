import {
  createCipheriv,
  createDecipheriv,
  createHash,
  createSecretKey,
  type KeyObject,
} from 'node:crypto';
import { freeBytes } from '../../../common/pure/text/bytes.ts';
import { invariant } from '../../../common/pure/invariant.ts';
import {
  type Digest,
  keyIdBytes,
  type LogCipher,
  type SealContext,
  tagBytes,
} from '../wal/cipher.ts';

const algorithm = 'aes-256-gcm';
const keyBytes = 32;

/**
 * Implements `LogCipher` with node:crypto. The key is converted to a `KeyObject` once, because
 * passing raw bytes makes a small encryption four times as expensive.
 */
export class NodeLogCipher implements LogCipher {
  readonly keyId: Uint8Array;
  readonly #key: KeyObject;

  /** @param key the 32-byte data key. It is copied, so the caller may wipe its buffer. */
  constructor(key: Uint8Array) {
    invariant(key.length === keyBytes, 'a data key has 32 bytes');
    this.#key = createSecretKey(key);
    const digest = createHash('sha256').update('shoal log data key\0').update(key).digest();
    this.keyId = new Uint8Array(digest.subarray(0, keyIdBytes));
  }

  seal(plain: Uint8Array, context: SealContext): Uint8Array {
    const cipher = createCipheriv(algorithm, this.#key, context.nonce);
    cipher.setAAD(context.associated);
    const sealed = new Uint8Array(plain.length + tagBytes);
    const encrypted = cipher.update(plain);
    sealed.set(encrypted, 0);
    freeBytes(encrypted);
    cipher.final();
    sealed.set(cipher.getAuthTag(), plain.length);
    return sealed;
  }

  open(sealed: Uint8Array, context: SealContext): Uint8Array | undefined {
    if (sealed.length < tagBytes) return undefined;
    const end = sealed.length - tagBytes;
    const decipher = createDecipheriv(algorithm, this.#key, context.nonce, {
      authTagLength: tagBytes,
    });
    decipher.setAAD(context.associated);
    decipher.setAuthTag(sealed.subarray(end));
    const plain = decipher.update(sealed.subarray(0, end));
    try {
      decipher.final();
    } catch {
      return undefined;
    }
    return new Uint8Array(plain.buffer, plain.byteOffset, plain.byteLength);
  }

  digest(): Digest {
    const hash = createHash('sha256');
    return {
      update: (bytes) => {
        hash.update(bytes);
      },
      finish: () => new Uint8Array(hash.digest()),
    };
  }
}
