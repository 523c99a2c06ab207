import type { CheckFlags } from './backup-checks.ts';
import type { CliCommand, RunBody } from '../../verbs.ts';

const clusterHelp =
  "the backups of the cluster's state, images and file trees, instead of a volume's";

/** Adds `volume verify` and `volume repair`. */
export function addBackupCheckVerbs(group: CliCommand, run: RunBody): void {
  group
    .command('verify')
    .description('restore a snapshot into scratch space, and compare it')
    .argument('[volume]', 'name or host path')
    .argument('[snapshot]', 'id; the newest by default')
    .option('--cluster', clusterHelp)
    .jsonOption()
    .action(async (name: string | undefined, snapshot: string | undefined, flags: CheckFlags) => {
      const { runVolumeVerify } = await import('./backup-checks.ts');
      await run((context, signal) => runVolumeVerify(context, { name, snapshot, flags }, signal));
    });
  group
    .command('repair')
    .description(
      'upload what damaged backups lack, and offer to remove the snapshots that stay damaged',
    )
    .argument('[volume]', 'name or host path')
    .option('--cluster', clusterHelp)
    .yesOption()
    .action(async (name: string | undefined, flags: CheckFlags) => {
      const { runVolumeRepair } = await import('./backup-checks.ts');
      await run((context, signal) => runVolumeRepair(context, { name, flags }, signal));
    });
}
