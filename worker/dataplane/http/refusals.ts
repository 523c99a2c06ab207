import { newGuardRefusals, type GuardRefusals } from '../../../proto/gen/node.ts';
import { LocalResponse } from './local-response.ts';

/** The status and the text with which each guard or limit refuses a request. */
const responses = {
  allow: [403, 'this address may not use the route'],
  auth: [401, 'a user name and password are required'],
  'auth-queue': [429, 'too many passwords are waiting to be checked'],
  'client-memory': [429, 'too much data of this client is waiting for the service'],
  'client-requests': [429, 'this client has too many requests in flight'],
  'connection-limit': [429, 'this client has too many connections to the route'],
  'max-body': [413, 'the request body is too large'],
  'rate-limit': [429, 'this client sends too many requests'],
} as const;

/** The reasons for which the proxy closes a connection without a response. */
type Closing = 'client-connections' | 'idle-tls' | 'proxy-protocol';

/** Builds the responses of the guards, and counts what each has refused. */
export class Refusals {
  readonly #counts = new Map<string, number>();

  /** @param waitMs for a 429, when the client may try again. */
  refuse(guard: keyof typeof responses, waitMs: number = 1000): LocalResponse {
    const [status, text] = responses[guard];
    this.count(guard);
    let fields = '';
    if (status === 429) fields = `Retry-After: ${Math.ceil(waitMs / 1000)}\r\n`;
    if (status === 401) fields = 'WWW-Authenticate: Basic realm="Restricted", charset="UTF-8"\r\n';
    return new LocalResponse(status, `${text}\n`, fields);
  }

  count(guard: keyof typeof responses | Closing): void {
    this.#counts.set(guard, (this.#counts.get(guard) ?? 0) + 1);
  }

  stats(): GuardRefusals[] {
    return [...this.#counts].map(([guard, count]) => newGuardRefusals({ guard, count }));
  }
}
