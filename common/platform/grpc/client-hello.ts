import { unlessThrown } from '../../pure/errors.ts';

/** Size of a TLS record header: type, version and length. */
const recordHeadBytes = 5;
const handshakeRecord = 22;
const clientHello = 1;
const serverNameExtension = 0;
const hostName = 0;

/**
 * The result of reading a TLS ClientHello: a server name, no readable name, or more bytes needed.
 */
export type ClientHello =
  | { readonly kind: 'named'; readonly servername: string }
  | { readonly kind: 'unnamed' }
  | { readonly kind: 'more' };

const unnamed: ClientHello = { kind: 'unnamed' };

/**
 * Reads the server name (SNI) of a TLS ClientHello (RFC 8446, 4.1.2; RFC 6066, 3). Never throws.
 */
export function readClientHello(bytes: Buffer): ClientHello {
  if (bytes.length > 0 && bytes[0] !== handshakeRecord) return unnamed;
  if (bytes.length < recordHeadBytes) return { kind: 'more' };
  const recordBytes = recordHeadBytes + bytes.readUInt16BE(3);
  if (bytes.length < recordBytes) return { kind: 'more' };
  return unlessThrown(() => readHello(bytes.subarray(recordHeadBytes, recordBytes))) ?? unnamed;
}

/**
 * Finds the server name extension in a ClientHello. @throws RangeError if a length points beyond
 * the end
 */
function readHello(hello: Buffer): ClientHello {
  if (hello.readUInt8(0) !== clientHello) return unnamed;
  // Skip type, length, version and random; then session id, cipher suites and compression methods.
  let at = 4 + 2 + 32;
  at += 1 + hello.readUInt8(at);
  at += 2 + hello.readUInt16BE(at);
  at += 1 + hello.readUInt8(at);
  const end = at + 2 + hello.readUInt16BE(at);
  at += 2;
  while (at + 4 <= end) {
    const type = hello.readUInt16BE(at);
    const length = hello.readUInt16BE(at + 2);
    if (type === serverNameExtension) return readName(hello.subarray(at + 4, at + 4 + length));
    at += 4 + length;
  }
  return unnamed;
}

function readName(list: Buffer): ClientHello {
  if (list.readUInt8(2) !== hostName) return unnamed;
  const length = list.readUInt16BE(3);
  const name = list.subarray(5, 5 + length);
  return name.length === length ? { kind: 'named', servername: name.toString('latin1') } : unnamed;
}
