import type { IncomingMessage } from 'node:http';

import { sshUserHeader } from '../../../proto/http/managers.ts';
import type { Caller } from '../http.ts';

/** Names the callers on the unix socket. Its mode and group decide who may connect, and all who can are admins, so a name is taken on trust. */
export class LocalCallers {
  readonly #names = new WeakMap<object, string>();

  admit({
    headers,
    socket,
  }: IncomingMessage): { readonly kind: 'caller' } & Pick<Caller, 'actor' | 'role' | 'scope'> {
    const user = headers[sshUserHeader];
    // No token has a colon in its name.
    if (typeof user === 'string' && /^[\w.@-]{1,64}$/.test(user) && !this.#names.has(socket))
      this.#names.set(socket, `ssh:${user}`);
    const name = this.#names.get(socket) ?? 'local';
    return { kind: 'caller', actor: { kind: 'user', name }, role: 'admin' };
  }
}
