import { isProxyLimit } from '../../../common/pure/routes/proxy-limits.ts';
import { newGuardRefusals, type GuardRefusals } from '../../../proto/gen/node.ts';
import type { LimitRefusal } from '../../../proto/gen/traffic.ts';
import { LocalResponse } from './local-response.ts';

/** The status and the text with which each guard or limit refuses a request. */
const responses = {
  allow: [403, 'this address may not use the route'],
  auth: [401, 'a user name and password are required'],
  'auth-queue': [429, 'too many passwords are waiting to be checked'],
  capacity: [503, 'too many requests in flight'],
  'client-memory': [429, 'too much data of this client is waiting for the service'],
  'client-requests': [429, 'this client has too many requests in flight'],
  'connection-limit': [429, 'this client has too many connections to the route'],
  'max-body': [413, 'the request body is too large'],
  'rate-limit': [429, 'this client sends too many requests'],
  'untrusted-proxy': [
    403,
    'a proxy has relayed this HTTPS request as plain HTTP: let it connect with HTTPS, or name it with "shoal route config --trusted-proxies"',
  ],
} as const;

/** The reasons for which the proxy closes a connection without a response. */
type Closing = 'client-connections' | 'idle-tls' | 'proxy-protocol';

interface Refused {
  readonly client?: string;
  /** Given for a limit of a route. */
  readonly serviceId?: string;
  readonly route?: string;
  /** For a 429, when the client may try again. */
  readonly waitMs?: number;
}

/** Builds the responses of the guards, and counts what each has refused. */
export class Refusals {
  readonly #counts = new Map<string, number>();
  readonly #onLimit: ((refusal: LimitRefusal) => void) | undefined;

  /** @param onLimit is called for each refusal by one of `proxyLimits` */
  constructor(onLimit?: (refusal: LimitRefusal) => void) {
    this.#onLimit = onLimit;
  }

  refuse(guard: keyof typeof responses, refused: Refused = {}): LocalResponse {
    const { waitMs = 1000 } = refused;
    const [status, text] = responses[guard];
    this.count(guard, refused);
    let fields = '';
    if (status === 429) fields = `Retry-After: ${Math.ceil(waitMs / 1000)}\r\n`;
    if (status === 401) fields = 'WWW-Authenticate: Basic realm="Restricted", charset="UTF-8"\r\n';
    return new LocalResponse(status, `${text}\n`, fields);
  }

  count(guard: keyof typeof responses | Closing | 'maintenance', refused: Refused = {}): void {
    const { client = '', serviceId = '', route = '' } = refused;
    if (isProxyLimit(guard))
      this.#onLimit?.({ limit: guard, serviceId, route, client, timeoutMs: 0 });
    this.#counts.set(guard, (this.#counts.get(guard) ?? 0) + 1);
  }

  stats(): GuardRefusals[] {
    return [...this.#counts].map(([guard, count]) => newGuardRefusals({ guard, count }));
  }
}
