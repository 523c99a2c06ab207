import { execFileSync } from 'node:child_process';
import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';

import { newestLevel } from '../../../../manager/store/levels.ts';
import type { MemberDaemon } from './member-daemon.ts';

/** Replaces `dataRoot` with the data root that the release of a cluster level wrote. */
export async function unpackGoldenRoot(level: number, dataRoot: string): Promise<void> {
  const archive = join(import.meta.dirname, `../../../testdata/dataroot/v${level}-manager.tar.gz`);
  await rm(dataRoot, { recursive: true });
  await mkdir(dataRoot);
  execFileSync('tar', ['-C', dataRoot, '--no-same-owner', '-xzf', archive]);
}

export async function untilNewestLevel(daemon: MemberDaemon): Promise<void> {
  await daemon.until('the level rises', async () => {
    const query = `since=1&until=${Math.floor(Date.now() / 1000)}&filters={"type":["cluster"]}`;
    const { json } = await daemon.ask('GET', `/events?${encodeURI(query)}`);
    return JSON.stringify(json).replaceAll('\\', '').includes(`"level.new":"${newestLevel}"`);
  });
}
