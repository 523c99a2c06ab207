import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { unlessThrown } from '../../common/pure/errors.ts';
import type { Settings } from './settings.ts';
import { commandName, say } from './shoal-command.ts';

/** Records the remote API's address of a daemon that has just started. A later run finds that port taken and cannot infer it. */
export function recordApiAddress({ dataRoot, environment }: Settings): void {
  writeFileSync(join(dataRoot, 'api-addr'), environment['SHOAL_API_ADDR'] ?? '');
}

/** Prints the dashboard's address and how to log in. */
export function printDashboard(settings: Settings): void {
  const address = recordedAddress(settings).replace(/^(?:0\.0\.0\.0|\[::\])?:/, '127.0.0.1:');
  if (address === '') {
    say('', 'For the dashboard, start the daemon with --api-addr: see docs/guides/dashboard.md.');
    return;
  }
  say(
    '',
    `The dashboard is at https://${address}/ui/. Your browser will warn about its certificate, which`,
    "the cluster's own CA has signed. Log in with the token that this command prints:",
    '',
    `    ${commandName(settings)} token create --role operator me`,
  );
}

function recordedAddress({ dataRoot }: Settings): string {
  return unlessThrown(() => readFileSync(join(dataRoot, 'api-addr'), 'utf8')) ?? '';
}
