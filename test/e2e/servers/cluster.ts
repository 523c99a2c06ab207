import { afterAll, beforeAll } from 'vitest';

import type { ServerKind } from '../../integration/testbed/server.ts';
import { Servers } from '../../integration/testbed/servers.ts';

/** The first run builds the servers' files. */
const startLimitMs = 900_000;

/** Read `bed` inside tests and hooks: it is unset while vitest collects tests. */
export interface SharedServers {
  readonly bed: Servers;
}

/** Registers hooks that boot fresh servers before the file's tests, and remove them afterwards. By default s2 has ufw, and s3 firewalld. */
export function sharedServers(
  kinds: readonly ServerKind[] = [{}, { firewall: 'ufw' }, { firewall: 'firewalld' }],
): SharedServers {
  const shared: { bed?: Servers } = {};
  beforeAll(async () => {
    shared.bed = await Servers.start(kinds);
  }, startLimitMs);
  afterAll(async () => {
    await shared.bed?.[Symbol.asyncDispose]();
  });
  return shared as SharedServers;
}
