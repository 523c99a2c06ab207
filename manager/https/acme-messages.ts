// Reads the responses of an ACME server (RFC 8555). Nothing about their shape is taken for granted.
import { tryParseJson } from '../../common/pure/text/json.ts';
import { parseRfc3339 } from '../../common/pure/time/rfc3339.ts';
import type { HttpsResponse } from './port.ts';

export type AcmeObject = Readonly<Record<string, unknown>>;

const problemPrefix = 'urn:ietf:params:acme:error:';
const months = 'Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec'.split(' ');

interface AcmeErrorOptions {
  /** True when the order can still succeed, because the server was unreachable or busy. */
  readonly isTransient?: boolean;
  /** The delay that the server asked for; 0 if none. */
  readonly retryAfterMs?: number;
}

export class AcmeError extends Error {
  readonly isTransient: boolean;
  readonly retryAfterMs: number;

  constructor(message: string, { isTransient = false, retryAfterMs = 0 }: AcmeErrorOptions = {}) {
    super(message);
    this.isTransient = isTransient;
    this.retryAfterMs = retryAfterMs;
  }
}

/** Returns the JSON object in a response, or an empty one if the body is anything else. */
export function bodyOf({ body }: HttpsResponse): AcmeObject {
  return objectOf(tryParseJson(body));
}

export function objectOf(value: unknown): AcmeObject {
  return typeof value === 'object' && value !== null ? (value as AcmeObject) : {};
}

export function listOf(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : [];
}

/** @throws AcmeError unless `value` is an HTTPS URL */
export function urlOf(value: unknown, name: string): string {
  if (typeof value === 'string' && /^https:\/\/[!-~]{1,2000}$/.test(value)) return value;
  throw new AcmeError(`the ACME server sent no HTTPS URL for ${name}`);
}

/** Describes a problem document, such as `rateLimited: too many certificates`. Empty if `value` is none. */
export function problemText(value: unknown): string {
  const { type, detail } = objectOf(value);
  const parts = [type, detail].filter((part) => typeof part === 'string');
  return parts.join(': ').replace(problemPrefix, '');
}

/** Reads `Retry-After`, which is a number of seconds or a date. Returns 0 without one. */
export function retryAfterMs({ headers }: HttpsResponse, wallMs: number): number {
  const value = headers['retry-after'] ?? '';
  const delayMs = /^\d+$/.test(value) ? Number(value) * 1000 : httpDateMs(value) - wallMs;
  return Math.max(delayMs, 0);
}

/** Reads a date such as `Sun, 06 Nov 1994 08:49:37 GMT`. Returns 0 for any other text. */
function httpDateMs(text: string): number {
  const [, day, name = '', year, time] = text.split(' ');
  const month = String(months.indexOf(name) + 1).padStart(2, '0');
  return parseRfc3339(`${year}-${month}-${day}T${time}Z`) ?? 0;
}
