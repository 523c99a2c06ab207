import type { EngineVolumeClient } from '../../common/platform/engine/volume-client.ts';
import type { Log } from '../../common/ports/log.ts';
import { humanBytes } from '../../common/pure/text/byte-size.ts';
import { isShoalError } from '../../common/pure/errors.ts';
import { copiesDirectory } from '../../common/pure/standby/standby-paths.ts';
import { CopyFiles } from '../../worker/standby/platform/copy-files.ts';
import { attempt } from '../../worker/standby/platform/tools.ts';
import { makeRemovable } from '../../worker/volumes/platform/pairs/bindings.ts';
import { mounts } from '../../worker/volumes/users.ts';

/** Leaves the released copies of standby volumes to the host's admin. Returns a sentence for each. */
export async function leaveCopies(
  volumes: EngineVolumeClient,
  log: Log,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const notes: string[] = [];
  try {
    const directory = copiesDirectory((await volumes.storage(signal)).root);
    const files = await attempt('list the copies', CopyFiles.load(directory));
    for (const { name, copyId, sizeBytes } of files.records.values()) {
      const path = files.path(copyId, 'image');
      notes.push(
        `a copy of volume ${name} stays in the ext4 image ${path} (${humanBytes(sizeBytes)})`,
      );
      log.at('info', 'the copy of a standby volume stays on this host', { volume: name, path });
      const volume = await volumes.find(name, signal);
      if (volume === undefined) continue;
      if (!(await volumes.users(signal)).some((user) => user.isRunning && mounts(user, name)))
        await makeRemovable(volume, signal);
    }
  } catch (error) {
    if (!isShoalError(error) || error.code === 'engineUnavailable') throw error;
    log.at('warn', 'cannot list the copies of standby volumes', { error });
  }
  return notes;
}
