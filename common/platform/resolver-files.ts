import { readFileSync } from 'node:fs';
import * as fs from 'node:fs/promises';

import type { ResolverFiles } from '../ports/resolver-files.ts';
import { messageOf, ShoalError, unlessThrown } from '../pure/errors.ts';
import type { RemappedRoot } from '../pure/volumes/id-mapping.ts';
import { noDnsSettings, overrideDns, parseResolvConf } from '../pure/net/resolv-conf.ts';
import type { DnsSettings } from '../pure/net/resolv-conf.ts';
import { replaceFile } from '../run/replace-file.ts';
import { EngineProcess } from './engine/engine-process.ts';
import { hostFiles } from './host-files.ts';

/** How long a file is kept for a container that the engine may still be creating. */
const creationGraceMs = 600_000;

/** Keeps each task's resolv.conf on disk, because a container that has ended still needs it for `docker cp` and for a restart. */
export class HostResolverFiles implements ResolverFiles {
  readonly #directory: string;
  readonly #engine = new EngineProcess();

  constructor(directory: string) {
    this.#directory = directory;
  }

  inherited(): DnsSettings {
    this.#engine.find();
    return overrideDns(hostSettings(), this.#engine.dns);
  }

  async write(taskId: string, text: string, owner: RemappedRoot | undefined): Promise<string> {
    const path = `${this.#directory}/${taskId}`;
    try {
      const engineRoot = this.#engine.find();
      if (engineRoot === undefined) throw new Error("the engine's process was not found");
      await fs.mkdir(this.#directory, { recursive: true, mode: 0o700 });
      await replaceFile(hostFiles, { path, isDurable: false }, async (file) => {
        await file.writeFile(text);
        await file.chmod(0o644);
        if (owner !== undefined) await file.chown(owner.uid, owner.gid);
      });
      const real = await fs.realpath(path);
      await fs.access(engineRoot + real);
      return real;
    } catch (cause) {
      throw failure(cause);
    }
  }

  async remove(taskId: string): Promise<void> {
    await fs.rm(`${this.#directory}/${taskId}`, { force: true }).catch((cause: unknown) => {
      throw failure(cause);
    });
  }

  async keepOnly(taskIds: ReadonlySet<string>): Promise<void> {
    for (const name of await fs.readdir(this.#directory).catch(() => [])) {
      if (taskIds.has(name)) continue;
      const stats = await fs.stat(`${this.#directory}/${name}`).catch(() => undefined);
      if (stats !== undefined && Date.now() - stats.mtimeMs > creationGraceMs)
        await this.remove(name);
    }
  }
}

function hostSettings(): DnsSettings {
  return (
    unlessThrown(() => parseResolvConf(readFileSync('/etc/resolv.conf', 'utf8'))) ?? noDnsSettings
  );
}

function failure(cause: unknown): ShoalError {
  return new ShoalError('storageFailed', messageOf(cause), { cause });
}
