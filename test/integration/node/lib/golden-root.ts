import { execFileSync } from 'node:child_process';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { shellQuote } from '../../../../common/pure/shell-quote.ts';
import { newestLevel } from '../../../../manager/store/levels.ts';
import type { MemberDaemon } from './member-daemon.ts';

/** Replaces `dataRoot` with the data root that the release of a cluster level wrote. */
export async function unpackGoldenRoot(level: number, dataRoot: string): Promise<void> {
  const archive = join(import.meta.dirname, `../../../testdata/dataroot/v${level}-manager.tar.gz`);
  await rm(dataRoot, { recursive: true });
  await mkdir(dataRoot);
  execFileSync('tar', ['-C', dataRoot, '--no-same-owner', '-xzf', archive]);
}

/** @param shiftSeconds the offset of the daemon's clock */
export async function untilNewestLevel(daemon: MemberDaemon, shiftSeconds = 0): Promise<void> {
  await daemon.until('the level rises', async () => {
    const query = `since=1&until=${Math.floor(Date.now() / 1000) + shiftSeconds}&filters={"type":["cluster"]}`;
    const { json } = await daemon.ask('GET', `/events?${encodeURI(query)}`);
    return JSON.stringify(json).replaceAll('\\', '').includes(`"level.new":"${newestLevel}"`);
  });
}

/** Keeps the WireGuard device and the ports of the routes out of the machine's network namespace. */
export async function startInOwnNetwork(daemon: MemberDaemon): Promise<void> {
  const line = `unshare --net sh -ec 'ip link set lo up; exec "$0" "$@"' ${shellQuote(daemon.program)}`;
  daemon.program = join(daemon.directory, 'launcher');
  await writeFile(daemon.program, `#!/bin/sh\nexec ${line} "$@"\n`, { mode: 0o755 });
  await daemon.start();
}
