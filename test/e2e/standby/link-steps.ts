import assert from 'node:assert/strict';

import { until } from './cluster.ts';
import type { Database } from './database.ts';

/** DRBD connects again through ufw and a new WireGuard device, and no process reaches its port. */
export async function guardedLink(database: Database): Promise<void> {
  const { home, standby } = await database.untilInSync();
  const set = await home.must('nft list set ip shoal standbys');
  const [, address, port] = /([\d.]+) \. (\d+)/.exec(set) ?? [];
  // An unguarded port would accept or refuse at once.
  const connect = `timeout 10 bash -c 'exec 3<>/dev/tcp/${address}/${port}' || echo $?`;
  for (const machine of [home, standby]) assert.equal((await machine.must(connect)).trim(), '124');

  await using undo = new AsyncDisposableStack();
  for (const machine of [home, standby]) {
    undo.defer(async () => {
      await machine.sh('ufw disable');
    });
    await machine.must('ufw allow in on eth0 && ufw --force enable');
  }
  const handshakes = () => home.must('dmesg | grep -c "drbd.*Handshake successful"');
  const before = await handshakes();
  await standby.must(
    'systemctl stop shoal; ip link del "$(wg show interfaces)"; sleep 15; systemctl start shoal',
  );
  await until('DRBD has connected again', async () => (await handshakes()) !== before);
  await database.untilInSync();
  await database.assertIntact();
}
