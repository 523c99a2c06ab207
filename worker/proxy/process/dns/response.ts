// Responses are written here and not by dns-packet, which does not compress names: with compression 512 bytes hold about 29 addresses, whatever
// the length of the name. The question is copied byte for byte, so that clients that randomise its case recognise it.
import { parseIpv4 } from '../../../../common/pure/net/ipv4.ts';
import { headerBytes, type Query, maxDnsMessageBytes } from './query.ts';

/** DNS response codes (RFC 1035, section 4.1.1; `badVersion` is from RFC 6891). */
export const ResponseCode = {
  noError: 0,
  serverFailure: 2,
  nameError: 3,
  refused: 5,
  badVersion: 16,
} as const;

export type Transport = 'udp' | 'tcp';

const flags = {
  response: 0x8000,
  authoritative: 0x400,
  truncated: 0x200,
  recursionDesired: 0x100,
  recursionAvailable: 0x80,
} as const;
const recordType = { a: 1, ptr: 12, opt: 41 } as const;
/**
 * Size of a DNS record before its data: name (a pointer to the question), type, class, TTL and data
 * length.
 */
const recordHeadBytes = 12;
const addressRecordBytes = recordHeadBytes + 4;
const optRecordBytes = 11;
const plainUdpBytes = 512;
const tcpBytes = 65_535;

/** A response without answers. */
export function emptyResponse(query: Query, code: number): Buffer {
  return newResponse(query, { code, count: 0, bytes: 0, isTruncated: false });
}

/**
 * Builds a response with A records in the given order. When not all fit, it has the first ones and
 * the TC bit.
 */
export function addressResponse(
  query: Query,
  transport: Transport,
  { addresses, ttlSeconds }: { readonly addresses: readonly string[]; readonly ttlSeconds: number },
): Buffer {
  const count = Math.min(
    addresses.length,
    Math.floor(freeBytes(query, transport) / addressRecordBytes),
  );
  const bytes = count * addressRecordBytes;
  const isTruncated = count < addresses.length && transport === 'udp';
  const response = newResponse(query, { code: ResponseCode.noError, count, bytes, isTruncated });
  for (let index = 0; index < count; index += 1) {
    const offset = query.questionEnd + index * addressRecordBytes;
    writeRecordHead(response, offset, { type: recordType.a, ttlSeconds, dataBytes: 4 });
    response.writeUInt32BE(parseIpv4(addresses[index] ?? '') ?? 0, offset + recordHeadBytes);
  }
  return response;
}

/** One PTR record, or none when DNS cannot represent `name`. A reverse question and any name fit in 512 bytes. */
export function pointerResponse(query: Query, name: string, ttlSeconds: number): Buffer {
  const labels = name.split('.').map((label) => Buffer.from(label));
  const data = Buffer.concat([
    ...labels.flatMap((label) => [Buffer.of(label.length), label]),
    Buffer.of(0),
  ]);
  const isValid = data.length <= 255 && labels.every(({ length }) => length > 0 && length <= 63);
  if (!isValid) return emptyResponse(query, ResponseCode.noError);
  const bytes = recordHeadBytes + data.length;
  const response = newResponse(query, {
    code: ResponseCode.noError,
    count: 1,
    bytes,
    isTruncated: false,
  });
  writeRecordHead(response, query.questionEnd, {
    type: recordType.ptr,
    ttlSeconds,
    dataBytes: data.length,
  });
  data.copy(response, query.questionEnd + recordHeadBytes);
  return response;
}

/** The number of bytes that the response has left for answer records. */
function freeBytes({ edns, questionEnd }: Query, transport: Transport): number {
  const udpBytes = Math.min(Math.max(edns?.udpBytes ?? 0, plainUdpBytes), maxDnsMessageBytes);
  return (
    (transport === 'tcp' ? tcpBytes : udpBytes) -
    questionEnd -
    (edns === undefined ? 0 : optRecordBytes)
  );
}

interface Answers {
  readonly code: number;
  readonly count: number;
  readonly bytes: number;
  readonly isTruncated: boolean;
}

/** Writes header, question and OPT record. The caller must fill all `bytes` after the question: they are not initialised. */
function newResponse(
  { message, questionEnd, edns }: Query,
  { code, count, bytes, isTruncated }: Answers,
): Buffer {
  const end = questionEnd + bytes;
  const response = Buffer.allocUnsafe(edns === undefined ? end : end + optRecordBytes);
  message.copy(response, 0, 0, questionEnd);
  let bits = flags.response | flags.recursionAvailable | (code & 0xf);
  bits |= message.readUInt16BE(2) & flags.recursionDesired;
  if (code === ResponseCode.noError) bits |= flags.authoritative;
  if (isTruncated) bits |= flags.truncated;
  response.writeUInt16BE(bits, 2);
  response.writeUInt16BE(count, 6);
  response.writeUInt16BE(edns === undefined ? 0 : 1, 10);
  if (edns === undefined) return response;
  response.fill(0, end);
  response.writeUInt16BE(recordType.opt, end + 1);
  response.writeUInt16BE(maxDnsMessageBytes, end + 3);
  response.writeUInt8(code >> 4, end + 5);
  return response;
}

function writeRecordHead(
  response: Buffer,
  offset: number,
  record: { readonly type: number; readonly ttlSeconds: number; readonly dataBytes: number },
): void {
  const classInternet = 1;
  response.writeUInt16BE(0xc000 | headerBytes, offset);
  response.writeUInt16BE(record.type, offset + 2);
  response.writeUInt16BE(classInternet, offset + 4);
  response.writeUInt32BE(record.ttlSeconds, offset + 6);
  response.writeUInt16BE(record.dataBytes, offset + 10);
}
