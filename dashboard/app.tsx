import { signal } from '@preact/signals';
import type { VNode } from 'preact';

import { messageOf } from './api/client.ts';
import { forgetToken, logIn, type Session, SessionContext, storedToken } from './api/session.ts';
import { LoginPage, RelayLoginPage } from './pages/login.tsx';
import { Shell } from './shell.tsx';
import { relayedHost } from './api/relay.ts';

const session = signal<Session | undefined>(undefined);
/** Why the login page is shown. */
const problem = signal('');

/** Shows the login page until a token is accepted, and again once it no longer is. */
export function App(): VNode {
  if (session.value === undefined && relayedHost() !== undefined)
    return <RelayLoginPage problem={problem.value} />;
  if (session.value === undefined) return <LoginPage problem={problem.value} onSubmit={submit} />;
  return (
    <SessionContext.Provider value={session.value}>
      <Shell onLogOut={() => logOut('')} />
    </SessionContext.Provider>
  );
}

/** Logs in with the token that this tab had before a reload, if any. */
export async function resumeSession(): Promise<void> {
  const token = storedToken();
  if (token !== undefined) await submit(token);
}

async function submit(token: string): Promise<void> {
  problem.value = '';
  try {
    session.value = await logIn(token, () => logOut('your token has expired or was revoked'));
  } catch (error) {
    problem.value = messageOf(error);
  }
}

function logOut(reason: string): void {
  forgetToken();
  session.value = undefined;
  problem.value = reason;
}
