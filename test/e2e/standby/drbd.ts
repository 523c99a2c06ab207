// What the tests see of DRBD, and do to it, without Shoal.
import { strict as assert } from 'node:assert';
import { readFile } from 'node:fs/promises';

import type { WorkerMachine } from '../../integration/testbed/worker-machine.ts';

/** The time of the first line since `sinceMs` in the machine's log that matches. */
export async function loggedAtMs(
  machine: WorkerMachine,
  pattern: RegExp,
  sinceMs: number,
): Promise<number | undefined> {
  return (await readFile(machine.logPath, 'utf8'))
    .split('\n')
    .filter((line) => pattern.test(line))
    .map((line) => Date.parse(line.slice(0, line.indexOf(' '))))
    .find((atMs) => atMs >= sinceMs);
}

export const linkLost: RegExp = /drbd.*conn\( (?:Connected|Sync\w+) -> (?!Connected)/;

/** True if all of the machine's resources are connected and equal. */
export async function isInSync(machine: WorkerMachine): Promise<boolean> {
  const lines = await machine.must('grep " ro:" /proc/drbd');
  return lines.split('\n').every((line) => /cs:Connected .* ds:UpToDate\/UpToDate C r/.test(line));
}

/** The checksum of the copy that is up on the machine. */
export function imageChecksum(machine: WorkerMachine): Promise<string> {
  return machine.must(
    'set -- /dev/mapper/shoal-*; [ $# = 1 ]; dd if=$1 bs=4M iflag=direct status=none | cksum',
  );
}

/** Compares the images of the only pair, while its file system is frozen. */
export async function assertEqualImages(pair): Promise<void> {
  const freeze = (flag) => pair.home.must(`fsfreeze ${flag} /run/shoal-standby/mounts/*/_data/..`);
  await freeze('-f');
  const [home, standby] = await Promise.all([pair.home, pair.standby].map(imageChecksum));
  await freeze('-u');
  assert.match(home, /^\d+ [1-9]\d{7,}$/);
  assert.equal(standby, home, 'the images differ');
}

/** Fails all I/O below the machine's DRBD devices. */
export async function failDisk(machine: WorkerMachine): Promise<void> {
  await machine.must(`dmsetup table | grep '^shoal-.* linear ' >/run/sound-tables
    while IFS=': ' read -r name start sectors rest; do
      dmsetup reload "$name" --table "0 $sectors error"; dmsetup resume --nolockfs "$name"
    done </run/sound-tables`);
}

/** Undoes `failDisk`, unless Shoal has removed or recreated the device. */
export async function repairDisk(machine: WorkerMachine): Promise<void> {
  await machine.must(`while IFS=': ' read -r name table; do
      dmsetup table "$name" | grep -q error && dmsetup reload "$name" --table "$table" && dmsetup resume --nolockfs "$name" || true
    done </run/sound-tables`);
}

/** Until the result is disposed of, the kernel is told at once that its lost peer is fenced. */
export async function removeFencing(machine: WorkerMachine): Promise<AsyncDisposable> {
  const parameter = '/sys/module/drbd/parameters/usermode_helper';
  const helper = await machine.must(`cat ${parameter}
    printf '#!/bin/sh\\n[ "$1" != fence-peer ] || exit 4\\n' >/root/unfenced; chmod +x /root/unfenced
    printf /root/unfenced >${parameter}`);
  return {
    [Symbol.asyncDispose]: async () => {
      await machine.must(`printf ${helper} >${parameter}`);
    },
  };
}
