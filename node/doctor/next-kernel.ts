import type { Commands } from '../../common/ports/commands.ts';
import type { Disk } from '../../common/ports/disk.ts';
import { isShoalError } from '../../common/pure/errors.ts';
import { newestKernel } from '../../common/pure/host/newest-kernel.ts';

/** The release of the newest installed kernel, which a reboot starts, if it lacks the drbd module. Empty otherwise, or if that is unknown. */
export async function kernelWithoutDrbd(
  { disk, commands }: { readonly disk: Pick<Disk, 'list'>; readonly commands: Commands },
  signal: AbortSignal,
): Promise<string> {
  try {
    const newest = newestKernel((await disk.list('/boot')).map(({ name }) => name));
    if (newest === undefined) return '';
    const args = ['--dry-run', '--set-version', newest, 'drbd'];
    const { stderr } = await commands.run({ program: 'modprobe', args }, signal);
    return stderr.includes('not found') ? newest : '';
  } catch (error) {
    if (!isShoalError(error) || signal.aborted) throw error;
    return '';
  }
}
