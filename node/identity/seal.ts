import { createCipheriv, createDecipheriv, hkdfSync, randomBytes } from 'node:crypto';

const algorithm = 'aes-256-gcm';
const saltBytes = 32;
const checkBytes = 16;
const keyBytes = 32;
const nonceBytes = 12;
const authTagLength = 16;

/** Encrypts `text` with the unlock key. The result is base64 of salt, key check, tag and ciphertext. */
export function seal(text: string, unlockKey: string): string {
  const salt = randomBytes(saltBytes);
  const { key, nonce, check } = derive(unlockKey, salt);
  const cipher = createCipheriv(algorithm, key, nonce, { authTagLength });
  const ciphertext = Buffer.concat([cipher.update(text, 'utf8'), cipher.final()]);
  return Buffer.concat([salt, check, cipher.getAuthTag(), ciphertext]).toString('base64');
}

/** Reverses `seal`. The key check distinguishes a wrong key from damaged ciphertext. */
export function unseal(
  sealed: string,
  unlockKey: string,
): { readonly text: string } | 'wrongKey' | 'damaged' {
  const bytes = Buffer.from(sealed, 'base64');
  const tagAt = saltBytes + checkBytes;
  const ciphertextAt = tagAt + authTagLength;
  if (bytes.length <= ciphertextAt) return 'damaged';
  const { key, nonce, check } = derive(unlockKey, bytes.subarray(0, saltBytes));
  const decipher = createDecipheriv(algorithm, key, nonce, { authTagLength });
  decipher.setAuthTag(bytes.subarray(tagAt, ciphertextAt));
  try {
    const plain = Buffer.concat([decipher.update(bytes.subarray(ciphertextAt)), decipher.final()]);
    return { text: plain.toString('utf8') };
  } catch {
    return check.equals(bytes.subarray(saltBytes, tagAt)) ? 'damaged' : 'wrongKey';
  }
}

/** HKDF-SHA-256. Each salt gives a key that encrypts once, so the nonce can be derived too. */
function derive(unlockKey: string, salt: Buffer): Record<'key' | 'nonce' | 'check', Buffer> {
  const length = keyBytes + nonceBytes + checkBytes;
  const bytes = Buffer.from(hkdfSync('sha256', unlockKey, salt, 'shoal identity seal', length));
  return {
    key: bytes.subarray(0, keyBytes),
    nonce: bytes.subarray(keyBytes, keyBytes + nonceBytes),
    check: bytes.subarray(keyBytes + nonceBytes),
  };
}
