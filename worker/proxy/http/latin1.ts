import type { DecodeLatin1 } from '../../dataplane/http/head-reader.ts';

/** Converts between bytes and text with one character per byte. */
export interface Latin1 {
  readonly decode: DecodeLatin1;
  /** Concatenates text and bytes. @param length the total size of the parts. */
  join(parts: readonly (string | Uint8Array)[], length: number): Uint8Array;
}
