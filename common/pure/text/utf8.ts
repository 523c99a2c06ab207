import { ShoalError, unlessThrown } from '../errors.ts';

const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** Bytes that `text` takes as UTF-8. A lone surrogate counts as U+FFFD. */
export function utf8Length(text: string): number {
  return new TextEncoder().encode(text).length;
}

/** Decodes UTF-8; undefined for malformed input. A leading byte order mark is kept as a character. */
export function readUtf8(bytes: Uint8Array): string | undefined {
  return unlessThrown(() => decoder.decode(bytes));
}

/**
 * As `readUtf8`, for bytes that must be text.
 * @throws ShoalError `corrupt` for malformed input
 */
export function decodeUtf8(bytes: Uint8Array): string {
  const text = readUtf8(bytes);
  if (text === undefined) throw new ShoalError('corrupt', 'text is not valid UTF-8');
  return text;
}
