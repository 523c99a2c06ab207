import type { Maintenance } from '../../../proto/gen/specs.ts';

/** A plain-text response that the proxy generates itself: an error, a redirect or an ACME challenge response. */
export class LocalResponse {
  readonly status: number;
  /** ASCII text. It never repeats anything that the client sent. */
  readonly body: string;
  /** Additional header lines, each ending in CRLF. */
  readonly fields: string;

  constructor(status: number, body: string, fields = '') {
    this.status = status;
    this.body = body;
    this.fields = fields;
  }
}

/** The 503 of a stack in maintenance. It is planned, so it counts as no error. */
export class MaintenanceResponse extends LocalResponse {
  /** The operator's text for the page. */
  readonly message: string;

  constructor({ message, retryAfterSeconds, isClosedCopy }: Maintenance) {
    const text = isClosedCopy ? message : 'the site is under maintenance';
    super(503, `${text}\n`, `Retry-After: ${retryAfterSeconds}\r\n`);
    this.message = message;
  }
}

/** Returns an error response whose body is the line `reason`. */
export function refusal(status: number, reason: string): LocalResponse {
  return new LocalResponse(status, `${reason}\n`);
}

const reasonPhrases: Readonly<Record<number, string>> = {
  200: 'OK',
  301: 'Moved Permanently',
  302: 'Found',
  303: 'See Other',
  307: 'Temporary Redirect',
  308: 'Permanent Redirect',
  400: 'Bad Request',
  401: 'Unauthorized',
  403: 'Forbidden',
  404: 'Not Found',
  408: 'Request Timeout',
  413: 'Content Too Large',
  421: 'Misdirected Request',
  429: 'Too Many Requests',
  431: 'Request Header Fields Too Large',
  501: 'Not Implemented',
  502: 'Bad Gateway',
  503: 'Service Unavailable',
  504: 'Gateway Timeout',
};

/** Returns the reason phrase of a status that the proxy generates, or an empty string. */
export function reasonPhrase(status: number): string {
  return reasonPhrases[status] ?? '';
}
