import { chmod, mkdir, rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import type {
  EngineVolume,
  EngineVolumeClient,
} from '../../../../common/platform/engine/volume-client.ts';
import { runProgram } from '../../../../common/platform/programs.ts';
import type { EngineApi, VolumeUser } from '../../../../common/ports/engine-api.ts';
import { refused, ShoalError } from '../../../../common/pure/errors.ts';
import { shellQuote } from '../../../../common/pure/text/shell-quote.ts';
import { isKeptName, taskLabels } from '../../../../common/pure/docker/task-labels.ts';
import { unlessCode } from '../../../../common/run/failures.ts';
import { mayLeaveVolumes } from '../../../task/image-volumes.ts';
import { isTaskOf, mounts } from '../../users.ts';
import { recordBeside } from '../record-file.ts';
import { setAside } from './kept-directories.ts';
import type { VolumeNote } from './note-file.ts';
import { bindsLink, linkOf, linkPath, removeLink, setLink } from './pair-links.ts';
import type { LogKeeper } from '../../../../common/ports/log-keeper.ts';

export interface BindingScope {
  readonly engine: Pick<EngineApi, 'removeContainer'>;
  readonly logKeeper?: () => LogKeeper | undefined;
  readonly volumes: EngineVolumeClient;
  readonly root: string;
  readonly signal: AbortSignal;
}

/** Makes the engine's volume lead to the pair's link. A plain volume is kept, as `copyId` if no container runs on it. */
export async function bind(
  scope: BindingScope,
  { name, labels = {} }: VolumeNote,
  { nodeId, copyId }: { readonly nodeId: string; readonly copyId?: string | undefined },
): Promise<void> {
  const { volumes, root, signal } = scope;
  const device = linkPath(root, name);
  const found = await volumes.find(name, signal);
  if (found !== undefined) {
    if ((await linkOf(found)) !== undefined) return;
    requirePlain(found);
    const users = await usersOf(scope, name);
    const isInUse = users.some(({ isRunning }) => isRunning);
    await setAside(root, found, { copyId: isInUse ? undefined : copyId, isInUse });
    if (isInUse || !users.every((user) => isTaskOf(user, nodeId))) {
      // The engine cannot remove this volume, and a failover must not wait for a person.
      await makeDirectory(dirname(found.mountpoint), 0o711);
      await rm(recordBeside(found.mountpoint), { force: true });
      return await setLink(found.mountpoint, device);
    }
    await removeWithUsers(scope, found, users);
  }
  const options = { type: 'none', o: 'bind', device };
  if ((await linkOf(await volumes.create({ name, labels, options }, signal))) === undefined)
    throw new ShoalError('unavailable', `something else has just created volume ${name}`);
}

/** Removes the engine's volume if it leads to a pair's link. The pair's data stays. */
export async function unbind(scope: BindingScope, name: string): Promise<void> {
  const found = await scope.volumes.find(name, scope.signal);
  if (found === undefined || (await linkOf(found)) === undefined) return;
  const users = await usersOf(scope, name);
  const other = users.find(
    (user) =>
      user.isRunning || !(taskLabels.taskId in user.labels) || isKeptName(user.containerName),
  );
  if (other !== undefined) {
    const remedy = `remove it with "docker rm ${shellQuote(other.containerName)}"`;
    const text = `container ${other.containerName} refers to the former copy of volume ${name}`;
    throw new ShoalError('unavailable', `${text}: ${remedy}`);
  }
  if (found.options['device'] === undefined) {
    await removeLink(found.mountpoint);
    await makeDirectory(found.mountpoint, 0o755);
  }
  await removeWithUsers(scope, found, users);
}

/** Undoes the standby script's `guard_bind`. After a failure, the engine's removal names the directory. */
export async function makeRemovable(volume: EngineVolume, signal: AbortSignal): Promise<void> {
  if (bindsLink(volume))
    await runProgram('chattr', ['-i', volume.mountpoint], { signal }).catch(() => undefined);
}

export async function usersOf(
  { volumes, signal }: BindingScope,
  name: string,
): Promise<readonly VolumeUser[]> {
  return (await volumes.users(signal)).filter((user) => mounts(user, name));
}

/** The mode does not depend on the daemon's umask. */
export async function makeDirectory(path: string, mode: number): Promise<void> {
  await mkdir(path, { recursive: true });
  await chmod(path, mode);
}

export function requirePlain({ name, driver, options }: EngineVolume): void {
  if (driver === 'local' && options['device'] === undefined) return;
  const kind = driver === 'local' ? 'mounts a device' : `belongs to the driver ${driver}`;
  throw refused(`volume ${name} on this node ${kind}`);
}

async function removeWithUsers(
  { engine, logKeeper, volumes, signal }: BindingScope,
  volume: EngineVolume,
  users: readonly VolumeUser[],
): Promise<void> {
  for (const { containerId, labels } of users) {
    await logKeeper?.()?.keep(containerId, 'hurried', signal);
    const options = { force: false, volumes: !mayLeaveVolumes(labels) };
    await unlessCode('notFound', engine.removeContainer(containerId, options, signal));
  }
  await makeRemovable(volume, signal);
  await volumes.remove(volume.name, signal);
}
