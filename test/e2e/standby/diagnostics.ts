import { copyFile, mkdtemp, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import type { MachineCluster } from './cluster.ts';

/** The first line makes the kernel log the stacks of blocked tasks. */
const survey = `set +e -x; exec 2>&1; echo w >/proc/sysrq-trigger
  cat /proc/drbd; dmsetup table; grep drbd /proc/mounts; wg show; free -m; ls -R /run/shoal-standby/copies
  ps -eo pid,stat,wchan:20,time,comm; docker ps -a; docker logs --tail 30 "$(docker ps -lq)"`;

/** Saves the state and the logs of all nodes. @returns Shoal's own view, and where the rest is */
export async function diagnose(cluster: MachineCluster): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), 'shoal-standby-failure-'));
  const views: string[] = [];
  for (const line of ['status', 'volume ls', 'service ps --no-trunc shop_db']) {
    const { stdout, stderr } = await cluster.shoal(...line.split(' '));
    views.push(`$ shoal ${line}\n${stdout}${stderr}`);
  }
  for (const { name, node } of cluster.bed.hosts)
    await copyFile(node.logPath, join(directory, `${name}.log`));
  for (const machine of cluster.bed.machines) {
    const state = machine.isOn ? (await machine.sh(survey, 60_000)).stdout : 'off';
    await writeFile(join(directory, `${machine.name}.state`), state);
    await copyFile(machine.logPath, join(directory, `${machine.name}.log`));
  }
  return [...views, `The journals and DRBD's state are in ${directory}.`].join('\n');
}
