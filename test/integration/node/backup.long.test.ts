// Restores backups whose certificates are a special case, with real daemons on loopback. The worker
// must still find the restored manager.
import { join } from 'node:path';
import { expect, test } from 'vitest';

import { runShoal } from '../cli/lib/run.ts';
import { daySeconds, ShiftedClock } from '../lib/shifted-clock.ts';
import { MemberDaemon } from './lib/member-daemon.ts';

async function shoal(daemon: MemberDaemon, line: string): Promise<void> {
  const variables = { SHOAL_BACKUP_PASSPHRASE: 'passphrase' };
  const outcome = await runShoal(
    `unix://${daemon.directory}/api.sock`,
    line.split(' '),
    '',
    variables,
  );
  expect(outcome).toMatchObject({ code: 0 });
}

test.each([
  ['400 days old', 400, false],
  ['taken during a root rotation', 0, true],
])(
  'a backup that is %s restores a cluster that its worker accepts',
  { timeout: 120_000 },
  async (_, days, rotates) => {
    using clock = new ShiftedClock();
    await using old = await MemberDaemon.start('old', '127.0.0.55:24910', clock.program);
    await using worker = await MemberDaemon.start('worker', '127.0.0.56:24910', clock.program);
    await old.init();
    await worker.join([old.address], (await old.tokens()).Worker);
    await worker.end('SIGKILL');
    if (rotates) await shoal(old, 'ca --rotate --detach');
    const file = join(old.directory, 'backup.age');
    await shoal(old, `backup ${file}`);
    await old.end('SIGKILL');

    clock.shift(days * daySeconds);
    await using fresh = await MemberDaemon.start('fresh', '127.0.0.57:24910', clock.program);
    await shoal(
      fresh,
      `restore --listen-addr ${fresh.address} --advertise-addr ${fresh.address} ${file}`,
    );
    const isRotating = async () => (await fresh.ask('GET', '/swarm')).json.RootRotationInProgress;
    expect(await isRotating()).toBe(rotates);
    await worker.start({ '--managers': fresh.address });
    await worker.until(
      'it is ready',
      async () => (await fresh.nodes()).get('worker').Status.State === 'ready',
    );
    await shoal(fresh, 'node rm old');
    await fresh.until('no rotation is in progress', async () => !(await isRotating()));
    // Leave the swarm, so that the proxy process exits.
    for (const daemon of [worker, fresh]) await daemon.ask('POST', '/swarm/leave?force=1');
  },
);
