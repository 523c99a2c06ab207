import { chmod, mkdir, rm } from 'node:fs/promises';
import { basename, dirname } from 'node:path';
import { ShoalError } from '../../../common/pure/errors.ts';
import { copyDeviceName } from '../../../common/pure/standby/standby-paths.ts';
import type { CopyStep, LocalCopy, PairLink } from '../../../proto/ports/standby-host.ts';
import { attachLoop, mapImage, remapImage } from './block-devices.ts';
import type { CopyFiles, CopyRecord } from './copy-files.ts';
import { configOf, readMinors } from './copy-state.ts';
import { drbdConfig } from './drbd-config.ts';
import { readText, runFiles, scriptPath, writeRunFile } from './run-files.ts';
import { runTool } from './tools.ts';

/** Listed in full, because the other node's kernel and resize2fs may be older than this node's defaults. */
const ext4Features =
  'none,has_journal,ext_attr,resize_inode,dir_index,filetype,extent,64bit,flex_bg,sparse_super,large_file,huge_file,dir_nlink,extra_isize,metadata_csum';

/** These have nothing to do on a copy that is down. */
const endingSteps: ReadonlySet<CopyStep['kind']> = new Set([
  'flush',
  'reconfigure',
  'disconnect',
  'kill-users',
  'detach',
  'resume-io',
  'unmount',
  'secondary',
]);

export interface StepContext {
  readonly files: CopyFiles;
  readonly record: CopyRecord;
  /** Read just before the step. */
  readonly now: LocalCopy;
  readonly signal: AbortSignal;
}

/** Runs a step on an existing copy. @param sizeBytes the size for `reserve` */
export async function runStep(
  context: StepContext,
  step: CopyStep,
  sizeBytes: number,
): Promise<unknown> {
  const { permit, ids } = runFiles(context.record.copyId);
  const { resource, mount } = context.now;
  if (step.kind === 'create') return undefined;
  if (step.kind === 'permit-alone') return await writeRunFile(permit, 'yes\n');
  if (step.kind === 'forbid-alone') return await rm(permit, { force: true });
  if (step.kind === 'up') return await up(context);
  if (step.kind === 'reserve') return await reserve(context, sizeBytes);
  if (step.kind === 'down')
    return (await readText(ids)) === ''
      ? await rm(permit, { force: true })
      : await script(context, 'down');
  // drbdadm addresses a device by its minor, which another resource may have.
  if (resource === undefined) {
    if (endingSteps.has(step.kind)) return undefined;
    throw new ShoalError('failedPrecondition', 'its DRBD device is down');
  }
  switch (step.kind) {
    case 'connect':
      return await connect(context, step.link, step.discardsData);
    case 'primary':
      return await drbdadm(context, 'primary', ...(step.isForced ? ['--force'] : []));
    case 'skip-sync':
      return await skipSync(context);
    case 'format':
      return await format(context);
    case 'mount':
      return mount ?? (await script(context, 'mount'));
    case 'detach':
      return await drbdadm(context, step.kind, '--force');
    case 'resume-io':
      return resource.isSuspended && (await drbdadm(context, 'resume-io'));
    case 'resize':
      return await drbdadm(context, '--', '--assume-clean', 'resize');
    case 'reconfigure':
      return await configure(context, resource.link);
    case 'flush':
    case 'disconnect':
    case 'kill-users':
    case 'unmount':
    case 'secondary':
    case 'grow':
      return await script(context, step.kind);
  }
}

export function drbdadm(
  { record: { copyId }, signal }: StepContext,
  ...args: string[]
): Promise<string> {
  return runTool(
    'drbdadm',
    ['-c', runFiles(copyId).config, ...args, copyDeviceName(copyId)],
    signal,
  );
}

function script({ record, signal }: StepContext, verb: string): Promise<string> {
  return runTool('sh', [scriptPath, verb, record.copyId], signal);
}

async function configure(
  { files, record, signal }: StepContext,
  link: PairLink | undefined,
): Promise<void> {
  const meta = await attachLoop(files.path(record.copyId, 'meta'), signal);
  await writeRunFile(runFiles(record.copyId).config, drbdConfig(record, meta, link));
}

async function up(context: StepContext): Promise<void> {
  const { files, record, signal } = context;
  const { copyId, minor, pairId } = record;
  const { resource } = context.now;
  if (resource !== undefined && resource.disk !== 'Diskless') return;
  if (resource === undefined && (await readMinors()).has(minor)) {
    const config = await configOf(minor);
    const owner = basename(dirname(config));
    if (config !== runFiles(owner).config || (await files.mayExist(owner)))
      throw new ShoalError(
        'failedPrecondition',
        config === runFiles(owner).config
          ? `the node has not yet released its former copy ${owner} from /dev/drbd${minor}, and tries again`
          : `another DRBD resource uses /dev/drbd${minor}${config === '' ? '' : ` (see ${config})`}`,
      );
    // The device of a deleted copy. DRBD refuses this while the device is open.
    await runTool('drbdsetup', ['down', copyDeviceName(owner)], signal);
    if ((await readText(runFiles(owner).ids)) !== '')
      await runTool('sh', [scriptPath, 'down', owner], signal);
  }
  await writeRunFile(runFiles(copyId).ids, `${minor} ${pairId}\n`);
  await mapImage(copyDeviceName(copyId), files.path(copyId, 'image'), signal);
  await configure(context, resource?.link);
  if (resource === undefined) {
    await drbdadm(context, 'new-resource');
    await drbdadm(context, 'new-minor');
  }
  await files.doubtResync(copyId, signal);
  await drbdadm(context, 'attach');
}

async function connect(context: StepContext, link: PairLink, discardsData: boolean): Promise<void> {
  const { resource } = context.now;
  if (resource?.connection !== 'StandAlone') {
    if (resource?.link?.address === link.address && resource.link.peerAddress === link.peerAddress)
      return;
    // DRBD finds a connection by its addresses, so this needs the old configuration.
    await script(context, 'disconnect');
  }
  await configure(context, link);
  await drbdadm(context, 'connect', ...(discardsData ? ['--discard-my-data'] : []));
}

async function skipSync(context: StepContext): Promise<void> {
  const { connection, disk, peerDisk } = context.now.resource ?? {};
  if (disk === 'UpToDate' && peerDisk === 'UpToDate') return;
  // In any other state, the command would forget which blocks differ.
  if (connection !== 'Connected' || disk !== 'Inconsistent' || peerDisk !== 'Inconsistent')
    throw new ShoalError('failedPrecondition', 'the two copies are not both new and connected');
  await drbdadm(context, 'new-current-uuid', '--clear-bitmap');
}

async function format({ files, record, signal }: StepContext): Promise<void> {
  if (record.isFormatted) return;
  const content = `${runFiles(record.copyId).directory}/content`;
  await mkdir(`${content}/_data`, { recursive: true });
  for (const path of [content, `${content}/_data`]) await chmod(path, 0o755);
  const layout = ['-b', '4096', '-I', '256', '-i', '16384', '-m', '0', '-O', ext4Features];
  // A new image reads as zeros already.
  const lazy = ['-E', 'nodiscard,lazy_itable_init=1,lazy_journal_init=1'];
  await runTool(
    'mkfs.ext4',
    ['-q', ...layout, ...lazy, '-d', content, `/dev/drbd${record.minor}`],
    signal,
  );
  await files.update({ ...(files.records.get(record.copyId) ?? record), isFormatted: true });
  await files.fillHoles(record.copyId, signal);
}

async function reserve({ files, record, signal }: StepContext, sizeBytes: number): Promise<void> {
  const { copyId } = record;
  if (sizeBytes <= record.sizeBytes) return;
  await files.enlarge(copyId, sizeBytes, signal);
  await remapImage(copyDeviceName(copyId), files.path(copyId, 'image'), signal);
  await files.update({ ...(files.records.get(copyId) ?? record), sizeBytes });
}
