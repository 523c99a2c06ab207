import { decodeBase64 } from '../text/base64.ts';

const prefix = 'SWMKEY-1-';

export const unlockKeyBytes = 32;

/** Formats random bytes as swarm mode does: the prefix, then base64 without padding. */
export function formatUnlockKey(bytes: Uint8Array): string {
  return prefix + bytes.toBase64({ omitPadding: true });
}

/** Returns the key in `text` without surrounding whitespace, or undefined if `text` is not an unlock key. */
export function parseUnlockKey(text: string): string | undefined {
  const key = text.trim();
  const bytes = key.startsWith(prefix) ? decodeBase64(`${key.slice(prefix.length)}=`) : undefined;
  return bytes?.length === unlockKeyBytes ? formatUnlockKey(bytes) : undefined;
}
