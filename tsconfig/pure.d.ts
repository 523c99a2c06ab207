/**
 * What pure and shell code may use of the platform. Each function is deterministic: its result
 * depends only on its arguments.
 *
 * A module that is added here also goes into `deterministicModules` (`test/tidy/layout.ts`).
 */

interface TextEncoder {
  readonly encoding: string;
  encode(input?: string): Uint8Array<ArrayBuffer>;
  encodeInto(source: string, destination: Uint8Array): { read: number; written: number };
}

declare const TextEncoder: {
  readonly prototype: TextEncoder;
  new (): TextEncoder;
};

interface TextDecoder {
  readonly encoding: string;
  readonly fatal: boolean;
  readonly ignoreBOM: boolean;
  decode(input?: ArrayBuffer | ArrayBufferView, options?: { readonly stream?: boolean }): string;
}

declare const TextDecoder: {
  readonly prototype: TextDecoder;
  new (
    label?: string,
    options?: { readonly fatal?: boolean; readonly ignoreBOM?: boolean },
  ): TextDecoder;
};

declare module 'node:crypto' {
  interface Hmac {
    update(data: string | Uint8Array): Hmac;
    digest(encoding: 'base64' | 'hex'): string;
  }
  export function createHmac(algorithm: 'sha256', key: string | Uint8Array): Hmac;
  export function hash(
    algorithm: 'sha256',
    data: string | Uint8Array,
    encoding: 'base64' | 'hex',
  ): string;
}

// `resolve` and `relative` are left out, because they read the working directory.
declare module 'node:path/posix' {
  export function dirname(path: string): string;
  export function normalize(path: string): string;
}

declare module 'node:zlib' {
  export function crc32(data: string | Uint8Array, previous?: number): number;
}
