import { type Context, createContext } from 'preact';
import { useContext } from 'preact/hooks';

import type { ApiRole } from '../../common/pure/access/api-roles.ts';
import type { ResponseOf } from '../../proto/http/shoal-routes.ts';
import { Client } from './client.ts';
import { EventFeed } from './event-feed.ts';
import { StackRuns } from './stack-runs.ts';
import { tokenStorageKey } from '../../proto/http/dashboard.ts';
import { tokenStorage } from './relay.ts';

export interface Session {
  readonly name: string;
  readonly role: ApiRole;
  /** The stacks to which the token is limited. Undefined for a token of the whole cluster. */
  readonly stacks: readonly string[] | undefined;
  /** Whether the role may scale, roll back and drain. The server decides; this only hides buttons. */
  readonly mayOperate: boolean;
  readonly mayReadLogs: boolean;
  readonly client: Client;
  readonly feed: EventFeed;
  readonly stackRuns: StackRuns;
}

export const SessionContext: Context<Session | undefined> = createContext<Session | undefined>(
  undefined,
);

export function useSession(): Session {
  const session = useContext(SessionContext);
  if (session === undefined) throw new Error('the component is outside a session');
  return session;
}

/** Checks a token and stores it. @param onRejected runs when the server no longer accepts it */
export async function logIn(token: string, onRejected: () => void): Promise<Session> {
  if (!/^[!-~]+$/.test(token))
    throw new Error('this is not a token: a token is one word of ASCII characters');
  const trial = new Client(token, forgetToken);
  const { Name, Role, Stacks } = await trial.get<ResponseOf<'GET /shoal/whoami'>>('/shoal/whoami');
  tokenStorage().setItem(tokenStorageKey, token);
  const client = new Client(token, onRejected);
  return {
    name: Name,
    role: Role,
    stacks: Stacks,
    mayOperate: Role === 'operator' || Role === 'admin',
    mayReadLogs: Role !== 'monitor',
    client,
    feed: new EventFeed(client),
    stackRuns: new StackRuns(client),
  };
}

export function storedToken(): string | undefined {
  return tokenStorage().getItem(tokenStorageKey) ?? undefined;
}

export function forgetToken(): void {
  for (const storage of [sessionStorage, tokenStorage()]) storage.removeItem(tokenStorageKey);
}
