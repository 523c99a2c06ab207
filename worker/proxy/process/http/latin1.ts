import type { Latin1 } from '../../http/latin1.ts';

/** `Latin1` on Node's `Buffer`, which converts in native code and takes small results from a shared pool. */
export const latin1: Latin1 = {
  decode: (bytes, length) => (Buffer.prototype as Buffer).toString.call(bytes, 'latin1', 0, length),
  join: (parts, length) => {
    const joined = Buffer.allocUnsafe(length);
    let at = 0;
    for (const part of parts) {
      if (typeof part === 'string') joined.write(part, at, 'latin1');
      else joined.set(part, at);
      at += part.length;
    }
    return joined;
  },
};
