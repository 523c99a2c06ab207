// Decides which responses are compressed, and rewrites their headers.
import { unknownLength } from './header-fields.ts';
import type { RequestHead } from './request-head.ts';
import type { ResponseHead } from './response-head.ts';

/** The content codings, the cheapest for its result first. */
const codings = ['zstd', 'br', 'gzip'] as const;

export type Coding = (typeof codings)[number];

/** A smaller body fits one packet anyway. */
export const minCompressedBytes = 1024;

const textType =
  /^content-type:[ \t]*(?:text\/(?!event-stream)|(?!application\/(?:grpc|connect))[\w.-]+\/(?:[\w.-]+\+)?(?:json|xml|(?:x-)?(?:javascript|ndjson|yaml))[ \t]*[;\r])/im;
const noTransform = /^cache-control:.*\bno-transform\b/im;
/** A digest would no longer match. */
const fixedBytes = /^(?:content-(?:encoding|range|md5|digest)|(?:repr-)?digest):/im;
const rangeRequest = /^range:/im;
const acceptEncoding = /^accept-encoding:.*/gim;
const varies = /^vary:(?:.*,)?[ \t]*(?:accept-encoding|\*)[ \t]*[,\r]/im;
const strongTag = /^(etag:[ \t]*)"([^"\r]*)"/im;
const tagCondition = /^if-(?:none-)?match:.*/gim;
/** The mark tells a tag that the proxy has weakened from a task's own. Some clients drop the `W/`. */
const tagMark = '-compressed';
const markedTag = new RegExp(`(?:W/)?"([^"]*)${tagMark}"`, 'g');
const severalRanges = /^content-type:[ \t]*multipart\/byteranges/im;
const acceptRanges = /^accept-ranges:.*\r\n/gim;

/** True if a response is compressed for some clients. */
export function isCompressible({ status, fields, contentLength }: ResponseHead): boolean {
  if (status < 200 || [204, 205, 206, 304].includes(status)) return false;
  if (contentLength !== unknownLength && contentLength < minCompressedBytes) return false;
  return textType.test(fields) && !fixedBytes.test(fields) && !noTransform.test(fields);
}

/** The codings that a request accepts, the preferred one first. */
export function acceptedCodings({ fields: { passed } }: RequestHead): Coding[] {
  if (rangeRequest.test(passed) || noTransform.test(passed)) return [];
  const weights = new Map<string, number>();
  for (const line of passed.match(acceptEncoding) ?? [])
    for (const item of line.slice(line.indexOf(':') + 1).split(',')) {
      const [name = '', weight = '1'] = item.toLowerCase().split(/;[ \t]*q=/);
      weights.set(name.trim(), Number(weight));
    }
  // A client that sends `*` may still know only the oldest coding.
  const weightOf = (coding: Coding): number =>
    weights.get(coding) ?? (coding === 'gzip' ? weights.get('*') : 0) ?? 0;
  return codings
    .filter((one) => weightOf(one) > 0 && weightOf(one) >= (weights.get('identity') ?? 0))
    .toSorted((one, two) => weightOf(two) - weightOf(one));
}

/** Tells caches that the response depends on `Accept-Encoding`. */
export function withVary(head: ResponseHead): ResponseHead {
  if (varies.test(head.fields)) return head;
  return { ...head, fields: `${head.fields}Vary: Accept-Encoding\r\n` };
}

/** The head of a compressed response. Its entity tag is weak, because its bytes are no longer the task's. */
export function encodedHead(head: ResponseHead, coding: Coding): ResponseHead {
  const fields = withMarkedTag(head.fields).replace(acceptRanges, '');
  return {
    ...head,
    fields: `${fields}Content-Encoding: ${coding}\r\n`,
    contentLength: unknownLength,
  };
}

/**
 * The head of a response that is compressed for no client. A 206 and a 304 repeat the `Vary` of the whole response.
 * A 304 also repeats its `ETag`, and only the client's tag shows whether that response was compressed.
 */
export function plainHead(head: ResponseHead, { fields }: RequestHead): ResponseHead {
  if (head.status === 206 && (textType.test(head.fields) || severalRanges.test(head.fields)))
    return withVary(head);
  if (head.status !== 304) return head;
  const tag = strongTag.exec(head.fields)?.[2];
  const isMarked = tag !== undefined && fields.passed.includes(`"${tag}${tagMark}"`);
  return withVary(isMarked ? { ...head, fields: withMarkedTag(head.fields) } : head);
}

/** Restores the task's own entity tags in the header lines of a request. A weak tag would never satisfy `If-Match`. */
export function withTaskTags(lines: string): string {
  return lines.replace(tagCondition, (line) => line.replace(markedTag, '"$1"'));
}

function withMarkedTag(lines: string): string {
  return lines.replace(strongTag, `$1W/"$2${tagMark}"`);
}
