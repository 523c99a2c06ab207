// Reads /proc, /sys, /run and one cached name. Nothing here waits for a held write: ext4 answers statfs from memory.
import { readlink, statfs } from 'node:fs/promises';
import { pairMountPoint } from '../../../common/pure/standby/standby-paths.ts';
import type { CopySpec, LocalCopy } from '../../../proto/ports/standby-host.ts';
import { deviceBytes } from './block-devices.ts';
import type { CopyFiles, CopyRecord } from './copy-files.ts';
import { configuredLink, resyncHandler } from './drbd-config.ts';
import { findMount, type MinorState, parseMinors } from './proc-files.ts';
import { readText, registeredConfig, runFiles, unlessAbsent } from './run-files.ts';

export async function readMinors(): Promise<ReadonlyMap<number, MinorState>> {
  return parseMinors(await readText('/proc/drbd'));
}

/** The path of the configuration that created a minor, or empty. */
export async function configOf(minor: number): Promise<string> {
  return (await unlessAbsent(readlink(registeredConfig(minor)))) ?? '';
}

/** Undefined while the copy is down, also if another resource has its minor. */
export async function readState({ copyId, minor }: CopySpec): Promise<MinorState | undefined> {
  return (await configOf(minor)) === runFiles(copyId).config
    ? (await readMinors()).get(minor)
    : undefined;
}

export async function readCopy(files: CopyFiles, record: CopyRecord): Promise<LocalCopy> {
  const { permit, config } = runFiles(record.copyId);
  // The permit comes first, so that a reading without one shows DRBD after the permit's removal.
  const mayWriteAlone = (await readText(permit)) !== '';
  const state = await readState(record);
  // The marker comes last, so that a reading without one shows the flush after the resync that the state shows.
  const isUnflushed = state?.disk === 'UpToDate' && (await files.isUnflushed(record.copyId));
  const copy = { ...record, mayWriteAlone, isUnflushed };
  if (state === undefined)
    return { ...copy, hasOldHandlers: false, resource: undefined, mount: undefined };
  const [bytes, text, mount] = await Promise.all([
    deviceBytes(`drbd${record.minor}`),
    readText(config),
    state.isPrimary ? readMount(record) : undefined,
  ]);
  return {
    ...copy,
    hasOldHandlers: !text.includes(resyncHandler),
    mount,
    resource: { ...state, deviceBytes: bytes, link: configuredLink(text) },
  };
}

async function readMount({ copyId, pairId, minor }: CopySpec): Promise<LocalCopy['mount']> {
  const path = pairMountPoint(pairId);
  const mount = findMount(await readText('/proc/self/mountinfo'), minor, path);
  if (mount === undefined) return undefined;
  const [usage, blocks, errorsAtMount, errors] = await Promise.all([
    statfs(path).catch(() => undefined),
    readText(runFiles(copyId).blocks),
    readText(runFiles(copyId).errors),
    readText(`/sys/fs/ext4/drbd${minor}/errors_count`),
  ]);
  const used = usage === undefined ? 0 : usage.blocks - usage.bfree;
  return {
    sizeBytes: Number(blocks) * 4096,
    usedPercent: Math.floor((100 * used) / Math.max(1, used + (usage?.bavail ?? 0))),
    // Some kernels still list a file system as `rw` after an error has stopped its writes.
    isReadOnly:
      mount.isReadOnly || (errorsAtMount !== '' && Number(errors) > Number(errorsAtMount)),
  };
}
