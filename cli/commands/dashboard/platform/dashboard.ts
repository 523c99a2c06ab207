import { once } from 'node:events';

import { invariant } from '../../../../common/pure/invariant.ts';
import { ApiClient } from '../../../platform/api-client.ts';
import type { CommandContext } from '../../context.ts';
import { parseCount } from '../../service/spec/quantities.ts';
import { callRoute } from '../../shoal-api.ts';
import { desktopOf, openBrowser } from './browser.ts';
import { DashboardRelay } from './relay.ts';
import { isOwnConnection, showsOwners } from './socket-owner.ts';

export interface DashboardFlags {
  readonly port?: string;
  readonly open?: boolean;
}

/** `shoal dashboard`. It returns when `signal` aborts. */
export async function runDashboard(
  context: CommandContext,
  flags: DashboardFlags,
  signal: AbortSignal,
): Promise<void> {
  const { api } = context;
  invariant(api instanceof ApiClient, 'the dashboard is relayed over a transport');
  const port = parseCount('--port', flags.port ?? '0', 65_535);
  // An unreachable daemon or a bad token fails here, and not in the browser.
  await callRoute(context, 'GET /shoal/whoami', {}, signal);
  const desktop = desktopOf();
  const checksOwner = desktop === 'linux' && (await showsOwners());
  using relay = new DashboardRelay({
    transport: () => api.transport,
    isOwnUser: async (socket) => !checksOwner || (await isOwnConnection(socket)),
    loggedIn: (link) => context.err(`A browser has logged in. For another one: ${link}\n`),
  });
  await relay.listen(port);
  context.err('The dashboard is served until Ctrl-C. This link logs one browser in:\n');
  context.out(`${relay.link}\n`);
  if (flags.open !== false && (desktop !== 'linux' || checksOwner))
    openBrowser(desktop, relay.link);
  if (!signal.aborted) await once(signal, 'abort');
}
