import { execFileSync } from 'node:child_process';
import { mkdir, mkdtempDisposable, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { shellQuote } from '../../../../common/pure/text/shell-quote.ts';
import { newestLevel } from '../../../../manager/store/levels.ts';
import type { Store } from '../../../../manager/store/store.ts';
import { shoalProgram } from '../../../e2e/lib/shoal-node.ts';
import { endProxies } from '../../../lib/worker/end-proxies.ts';
import { ShiftedClock } from '../../lib/shifted-clock.ts';
import { MemberDaemon } from './member-daemon.ts';
import { storedState } from './stored-state.ts';

/** Replaces `dataRoot` with the archive `golden` of `test/testdata/dataroot`, such as `v2-manager`. */
export async function unpackGoldenRoot(golden: string, dataRoot: string): Promise<void> {
  const archive = join(import.meta.dirname, `../../../testdata/dataroot/${golden}.tar.gz`);
  await rm(dataRoot, { recursive: true, force: true });
  await mkdir(dataRoot, { recursive: true });
  execFileSync('tar', ['-C', dataRoot, '--no-same-owner', '-xzf', archive]);
}

/** Builds a store from the snapshot and the log of a golden manager. */
export async function goldenState(golden: string): Promise<Store> {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'shoal-golden-'));
  await unpackGoldenRoot(golden, folder.path);
  return await storedState(folder.path);
}

/** Real daemons on golden data roots. Disposal ends them and their proxies. */
export class GoldenDaemons implements AsyncDisposable {
  /** The `shoal` that has the daemons' clock. */
  readonly program: string = shoalProgram;
  readonly #started = new AsyncDisposableStack();
  readonly #shiftSeconds: number = 0;

  /** @param writtenAt the time to which the daemons' clocks are set back, for archives with something that expires */
  constructor(writtenAt?: string) {
    if (writtenAt === undefined) return;
    this.#shiftSeconds = Math.round((Date.parse(writtenAt) - Date.now()) / 1000);
    this.program = this.#started.use(new ShiftedClock(this.#shiftSeconds)).program;
  }

  /** Returns a stopped daemon with an empty engine and the data root `golden`. */
  async add(golden: string, name: string, address: string): Promise<MemberDaemon> {
    const daemon = this.#started.use(await MemberDaemon.create(name, address, this.program));
    await unpackGoldenRoot(golden, daemon.dataRoot);
    this.#started.defer(async () => {
      await daemon.end('SIGKILL');
      await endProxies(join(daemon.dataRoot, 'proxy'));
    });
    return daemon;
  }

  async untilNewestLevel(daemon: MemberDaemon): Promise<void> {
    await daemon.until('the level rises', async () => {
      const query = `since=1&until=${Math.floor(Date.now() / 1000) + this.#shiftSeconds}&filters={"type":["cluster"]}`;
      const { json } = await daemon.ask('GET', `/events?${encodeURI(query)}`);
      return JSON.stringify(json).replaceAll('\\', '').includes(`"level.new":"${newestLevel}"`);
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#started.disposeAsync();
  }
}

/** Keeps the WireGuard device and the ports of the routes out of the machine's network namespace. */
export async function startInOwnNetwork(daemon: MemberDaemon): Promise<void> {
  const line = `unshare --net sh -ec 'ip link set lo up; exec "$0" "$@"' ${shellQuote(daemon.program)}`;
  daemon.program = join(daemon.directory, 'launcher');
  await writeFile(daemon.program, `#!/bin/sh\nexec ${line} "$@"\n`, { mode: 0o755 });
  await daemon.start();
}
