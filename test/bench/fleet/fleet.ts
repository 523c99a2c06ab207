import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { vi } from 'vitest';

import { Namespaces } from '../../integration/lib/namespaces.ts';
import { MemberDaemon } from '../../integration/node/lib/member-daemon.ts';
import {
  makeTestbedFolder,
  removeLeftovers,
  removeTestbed,
} from '../../integration/testbed/leftovers.ts';
import { addressOf, Network } from '../../integration/testbed/network.ts';
import { inTurns } from '../../lib/in-turns.ts';
import { installClient } from '../cli/install.ts';
import { progress } from '../cluster-api.ts';
import { raiseSharedLimits } from '../shared-limits.ts';

export const fleetImage = 'web:1';
export const daemonFlags: Readonly<Record<string, string>> = { '--log-level': 'info' };
const startTurns = 4;

/** Kills the daemon and its children, which are all other processes in the holder's own network namespace. */
const killOthers = `
for process in /proc/[0-9]*; do
  if [ "$process" != /proc/$$ ] && [ "$process/ns/net" -ef /proc/$$/ns/net ]; then
    kill -9 "\${process#/proc/}" || true
  fi
done`;

/**
 * Starts `count` daemons from the bundled build, each in its own namespaces on one network, over
 * fake engines in this process. They end with `stack`, or when this process is killed.
 */
export async function startFleet(
  count: number,
  stack: AsyncDisposableStack,
  flags: Readonly<Record<string, string>> = daemonFlags,
): Promise<readonly MemberDaemon[]> {
  await removeLeftovers();
  stack.use(await raiseSharedLimits(count));
  const folder = await makeTestbedFolder();
  stack.defer(() => removeTestbed(folder));
  // The daemons' files go into this folder, which the next testbed removes after a kill.
  vi.stubEnv('TMPDIR', folder);
  stack.defer(() => void vi.unstubAllEnvs());
  const program = await installClient(folder);
  const network = await Network.open();
  stack.defer(() => network.end());

  const daemons: MemberDaemon[] = [];
  const numbers = Array.from({ length: count }, (_, index) => index + 1);
  await inTurns(numbers, startTurns, async (number) => {
    const name = `n${String(number)}`;
    const host = await Namespaces.hold(name, {
      setUp: 'mount -t tmpfs run /run',
      atEnd: killOthers,
    });
    stack.defer(() => host.end());
    await network.plug(number, host);
    const launcher = join(folder, name);
    const script = `#!/bin/sh\nexec ${host.inside.join(' ')} '${program}' "$@"\n`;
    await writeFile(launcher, script, { mode: 0o755 });
    const daemon = stack.use(await MemberDaemon.start(name, addressOf(number), launcher, flags));
    daemon.engine.addImage({ reference: fleetImage });
    daemons[number - 1] = daemon;
    if (number % 10 === 0 || number === count) progress(`daemon ${String(number)} answers`);
  });
  return daemons;
}
