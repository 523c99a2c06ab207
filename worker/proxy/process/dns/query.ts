import dnsPacket, { type DecodedPacket } from 'dns-packet';

/** Size of one DNS query, and of one UDP response from the cluster's records. */
export const maxDnsMessageBytes = 1_232;

/** Size of a DNS message header (RFC 1035, section 4.1.1). */
export const headerBytes = 12;
const labelBytesMax = 63;

/** A well-formed query with one question. */
export interface Query {
  readonly message: Buffer;
  /** The queried name as the client spelled it, without the final dot. */
  readonly name: string;
  /** `A`, `PTR` and so on; empty for a class other than IN. */
  readonly type: string;
  /** Offset in `message` of the first byte after the question. */
  readonly questionEnd: number;
  /** The EDNS options from the query's OPT record (RFC 6891), if it has one. */
  readonly edns: { readonly version: number; readonly udpBytes: number } | undefined;
}

/**
 * Parses a DNS query. Returns undefined for anything but a well-formed standard query. Never
 * throws.
 */
export function parseQuery(message: Buffer): Query | undefined {
  if (!hasQueryHeader(message)) return undefined;
  const questionEnd = findQuestionEnd(message);
  if (questionEnd === undefined) return undefined;
  const packet = decode(message);
  const question = packet?.questions?.[0];
  if (question === undefined) return undefined;
  const opt = packet?.additionals?.find((record) => record.type === 'OPT');
  return {
    message,
    name: question.name,
    type: question.class === 'IN' ? question.type : '',
    questionEnd,
    edns:
      opt === undefined ? undefined : { version: opt.ednsVersion, udpBytes: opt.udpPayloadSize },
  };
}

/**
 * Validates the DNS header before decoding, because the decoder's work grows with the record counts
 * that a header claims.
 */
function hasQueryHeader(message: Buffer): boolean {
  if (message.length < headerBytes || message.length > maxDnsMessageBytes) return false;
  const responseBitAndOpcode = message.readUInt8(2) & 0xf8;
  const questions = message.readUInt16BE(4);
  const answersAndAuthorities = message.readUInt32BE(6);
  // At most two additional records are allowed: an OPT record and a signature.
  const additionals = message.readUInt16BE(10);
  return (
    responseBitAndOpcode === 0 && questions === 1 && answersAndAuthorities === 0 && additionals <= 2
  );
}

/**
 * Returns the offset after the DNS question, or undefined when it is truncated or has a compression
 * pointer, which the first name of a message never needs.
 */
function findQuestionEnd(message: Buffer): number | undefined {
  let offset = headerBytes;
  for (let length = message[offset]; length !== 0; length = message[offset]) {
    if (length === undefined || length > labelBytesMax) return undefined;
    offset += 1 + length;
  }
  // Five bytes follow: the root label, the type and the class.
  const end = offset + 5;
  return end <= message.length ? end : undefined;
}

function decode(message: Buffer): DecodedPacket | undefined {
  try {
    return dnsPacket.decode(message);
  } catch {
    return undefined;
  }
}
