import { strict as assert } from 'node:assert';
import { setTimeout as sleep } from 'node:timers/promises';

import type { Random } from '../../../common/pure/random.ts';
import { until } from './cluster.ts';
import { seconds, type Database, type Say } from './database.ts';
import { assertEqualImages, removeFencing } from './drbd.ts';
import { faults, isolate } from './faults.ts';

/** Puts the database through one of `faults`, until it is in sync again with every row and equal images. @returns a line with the timings */
export async function survive(database: Database, name: string, random: Random): Promise<string> {
  const { cluster } = database;
  const fault = faults[name];
  assert.ok(fault, `the faults are ${Object.keys(faults).join(', ')}`);
  const before = await database.untilInSync();
  const beganMs = Date.now();
  await fault({ ...before, database, cluster, bed: cluster.bed, random });
  const endedMs = Date.now();
  const after = await database.untilInSync();
  const syncedMs = Date.now();
  await database.assertIntact();
  const pauseMs = database.longestPauseMs(beganMs);
  await assertEqualImages(after);
  return [
    `${name}: lasted ${seconds(endedMs - beganMs)}`,
    `writes paused ${seconds(pauseMs)}`,
    `in sync ${seconds(syncedMs - endedMs)} later`,
    `home ${before.home.name} -> ${after.home.name}`,
    `all ${database.acknowledged.length} rows kept`,
  ].join(', ');
}

/** Cuts off a home whose fencing is taken out. @returns how many acknowledged rows that loses */
export async function rowsLostWithoutFencing(database: Database): Promise<number> {
  const { bed } = database.cluster;
  const { home, standby } = await database.untilInSync();
  {
    await using _unfenced = await removeFencing(home);
    await isolate(bed, home);
    await database.untilWritable([standby]);
  }
  await bed.lose([]);
  await database.untilInSync();
  return (await database.missingRows()).length;
}

/**
 * Pins all but 100 MB of the available memory, and dirties more than the rest on the volume over and over, if it is mounted here.
 * MemAvailable includes the cache that MemoryMin protects. Pinning that too makes the kernel kill this script and sshd.
 */
const pressure = `mkdir -p /mnt/pinned; mount -t ramfs ramfs /mnt/pinned
  fill=$(awk "/MemAvailable/ { print int(\\$2 / 1024) - 100 }" /proc/meminfo)
  for unit in shoal docker containerd; do
    cd /sys/fs/cgroup/system.slice/$unit.service
    anon=$(sed -n "s/^anon //p" memory.stat); cache=$(sed -n "s/^file //p" memory.stat); room=$(($(cat memory.min) - anon))
    fill=$((fill - (room < 0 ? 0 : cache < room ? cache : room) / 1048576))
  done
  dd if=/dev/zero of=/mnt/pinned/fill bs=1M count=$fill status=none
  while [ -e /mnt/pinned/fill ]; do
    set -- /run/shoal-standby/mounts/*/_data; [ -d "$1" ] || { set -- /data; sleep 20; }
    dd if=/dev/zero of="$1/ballast" bs=1M count=200 conv=notrunc,fsync status=none || true
  done
  rm -f /data/ballast /run/shoal-standby/mounts/*/_data/ballast; umount /mnt/pinned`;
const deadlockMs = 300_000;

/** Writes while both machines are short of memory. */
export async function soak(database: Database, minutes: number, say: Say): Promise<void> {
  const { home, standby } = await database.untilInSync();
  const onBoth = (script) => Promise.all([home, standby].map((machine) => machine.must(script)));
  const scanned = async () =>
    (await onBoth(`awk '/^pgscan_(kswapd|direct) / { n += $2 } END { print n }' /proc/vmstat`)).map(
      Number,
    );
  const before = await scanned();
  await onBoth(`echo '${pressure}' >/run/pressure; systemd-run -Gu pressure sh -e /run/pressure`);
  const beganMs = Date.now();
  for (let minute = 1; minute <= minutes; minute += 1) {
    await sleep(60_000);
    const pauseMs = database.longestPauseMs(beganMs);
    say(
      `minute ${minute}: ${database.acknowledged.length} rows, longest pause ${seconds(pauseMs)}`,
    );
    assert.ok(pauseMs < deadlockMs, 'writes have stopped');
  }
  const pages = (await scanned()).map((count, index) => count - before[index]);
  say(`pages scanned for reclaim on the home and the standby: ${pages.join(', ')}`);
  await onBoth('systemctl is-active pressure; rm /mnt/pinned/fill');
  await until('the last ballast is written', () =>
    onBoth('sleep 5; ! systemctl is-active pressure'),
  );
  assert.ok(Math.min(...pages) > 0, 'a machine was never short of memory');
  await database.untilInSync();
  await database.assertIntact();
}
