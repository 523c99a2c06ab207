import { decodeBase64 } from '../../../common/pure/text/base64.ts';
import { readUtf8 } from '../../../common/pure/text/utf8.ts';
import type { ProxyUserList } from '../../../proto/gen/node.ts';
import { refusal, type LocalResponse } from '../../dataplane/http/local-response.ts';
import type { Refusals } from '../../dataplane/http/refusals.ts';
import { Tally } from '../../dataplane/http/tally.ts';

/** Different passwords that may wait for their check, from one client and from all. */
export const maxClientPasswordChecks = 8;
const maxPasswordChecks = 256;

const authorization = /^authorization:[ \t]*basic +([a-z\d+/=]{1,1024})[ \t]*\r$/im;
const authorizationLines = /^authorization:.*\r\n/gim;

/** The cryptography of basic authentication. */
export interface Passwords {
  /** Returns a hash under a key that no client knows, so comparing two of them reveals nothing through its timing. */
  fingerprint(text: string): string;
  /** Compares a password with a `RouteUser.password` in constant time, off the main thread. Resolves with undefined if that fails. */
  verify(password: string, stored: string): Promise<boolean | undefined>;
}

/** Undefined admits the request. */
export type AuthRefusal = LocalResponse | undefined;

/** The users of one secret. */
interface UserList {
  readonly passwords: ReadonlyMap<string, string>;
  /** The fingerprint of the credentials that each user last passed with, so that a slow hash is computed only once. */
  readonly passed: Map<string, string>;
  /** The running checks by fingerprint. Simultaneous requests with the same credentials share one. */
  readonly checks: Map<string, Promise<boolean | undefined>>;
}

/** Checks HTTP basic authentication (RFC 7617) against user lists that exist only in memory. */
export class BasicAuth {
  readonly #passwords: Passwords;
  readonly #refusals: Refusals;
  readonly #checksOfClients = new Tally();
  #checks = 0;
  #lists = new Map<string, UserList>();

  constructor(passwords: Passwords, refusals: Refusals) {
    this.#passwords = passwords;
    this.#refusals = refusals;
  }

  /** A secret never changes, so a list that stays keeps its state. */
  replace(lists: readonly ProxyUserList[]): void {
    const listOf = ({ secretId, users }: ProxyUserList): UserList =>
      this.#lists.get(secretId) ?? {
        passwords: new Map(users.map(({ name, password }) => [name, password])),
        passed: new Map(),
        checks: new Map(),
      };
    this.#lists = new Map(lists.map((list) => [list.secretId, listOf(list)]));
  }

  /** Judges a request's header lines, and removes the credentials from them. The verdict is a promise for credentials that are not known yet. */
  check(
    secretId: string,
    fields: { passed: string },
    client: string,
  ): AuthRefusal | Promise<AuthRefusal> {
    const list = this.#lists.get(secretId);
    if (list === undefined) return refusal(503, 'this node does not have the users of the route');
    const encoded = authorization.exec(fields.passed)?.[1] ?? '';
    fields.passed = fields.passed.replace(authorizationLines, '');
    const bytes = decodeBase64(encoded) ?? new Uint8Array();
    const text = readUtf8(bytes) ?? '';
    const colon = text.indexOf(':');
    if (colon < 0) return this.#refusals.refuse('auth');
    const name = text.slice(0, colon);
    const fingerprint = this.#passwords.fingerprint(text);
    if (list.passed.get(name) === fingerprint) return undefined;
    let check = list.checks.get(fingerprint);
    if (check === undefined) {
      const isFull = this.#checks >= maxPasswordChecks;
      if (isFull || !this.#checksOfClients.take(client, maxClientPasswordChecks))
        return this.#refusals.refuse('auth-queue');
      check = this.#verify(list, { name, password: text.slice(colon + 1), fingerprint }, client);
      list.checks.set(fingerprint, check);
    }
    return check.then((isRight) => {
      if (isRight === undefined) return refusal(503, 'the password cannot be checked');
      return isRight ? undefined : this.#refusals.refuse('auth');
    });
  }

  async #verify(
    list: UserList,
    { name, password, fingerprint }: Record<'name' | 'password' | 'fingerprint', string>,
    client: string,
  ): Promise<boolean | undefined> {
    // An unknown user is checked against another's hash, so that the response time does not tell which users exist.
    const stored = list.passwords.get(name) ?? list.passwords.values().next().value ?? '';
    this.#checks += 1;
    const matches = await this.#passwords.verify(password, stored);
    this.#checks -= 1;
    this.#checksOfClients.release(client);
    list.checks.delete(fingerprint);
    if (matches !== true) return matches;
    if (!list.passwords.has(name)) return false;
    list.passed.set(name, fingerprint);
    return true;
  }
}
