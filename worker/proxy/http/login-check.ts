import type { ForwardAuth } from '../../../proto/gen/specs.ts';
import type { Peer } from '../../dataplane/http/forwarded.ts';
import { refusal, type LocalResponse } from '../../dataplane/http/local-response.ts';
import { grantOf, type Grant } from '../../dataplane/http/login-request.ts';
import type { ResponseHead } from '../../dataplane/http/response-head.ts';
import type { AttemptOwner, ClientSide } from './sides.ts';

/** How long a login service may take for its answer, apart from the time in which it wakes. */
export const loginTimeoutMs = 30_000;
export const loginUnavailable: LocalResponse = refusal(503, 'the login service cannot be reached');

/** The exchange of the visitor whose request is checked. It gets a refusal as if a task had sent it. */
interface Visitor extends Pick<
  AttemptOwner,
  'responseHead' | 'responseContent' | 'flushResponse' | 'responseEnd'
> {
  readonly isClientBlocked: boolean;
  loginPassed(grant: Grant): void;
  fail(response: LocalResponse): void;
}

/** The client's side of the exchange with a login service. Only a complete 2xx answer admits the visitor. */
export class LoginCheck implements ClientSide {
  readonly peer: Peer;
  readonly #visitor: Visitor;
  readonly #login: ForwardAuth;
  /** A service that is asked with GET refuses a HEAD request with a body. */
  readonly #dropsBody: boolean;
  #grant: Grant | undefined;

  constructor(visitor: Visitor, peer: Peer, login: ForwardAuth, method: string) {
    this.peer = peer;
    this.#visitor = visitor;
    this.#login = login;
    this.#dropsBody = method === 'HEAD';
  }

  respond(head: ResponseHead): void {
    if (head.status >= 300)
      this.#visitor.responseHead(this.#dropsBody ? { ...head, hasBody: false } : head);
    else if (head.status >= 200) this.#grant = grantOf(head.fields, this.#login);
  }

  write(bytes: Uint8Array): void {
    if (this.#grant === undefined && !this.#dropsBody) this.#visitor.responseContent(bytes);
  }

  flush(): boolean {
    this.#visitor.flushResponse();
    return !this.#visitor.isClientBlocked;
  }

  finish(): void {
    if (this.#grant === undefined) this.#visitor.responseEnd('');
    else this.#visitor.loginPassed(this.#grant);
  }

  abort(): void {
    this.#visitor.fail(loginUnavailable);
  }

  pause(): void {
    // The request has no body.
  }

  resume(): void {
    // The request has no body.
  }
}
