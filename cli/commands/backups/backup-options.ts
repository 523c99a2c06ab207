import { Option } from 'commander';

import { s3KeysHelp } from '../../../common/pure/backups/s3-keys.ts';
import { addBackupCheckVerbs } from './backup-check-options.ts';
import type { OutputFlags } from '../context.ts';
import type { BackupFlags } from './volume-backups.ts';
import type { RestoreFlags } from './volume-restore.ts';
import type { RepositoryFlags } from './repository.ts';
import type { CliCommand, RunBody } from '../../verbs.ts';

/** Adds the verbs of `volume` that work with backups. */
export function addVolumeBackupVerbs(group: CliCommand, run: RunBody): void {
  addRepositoryVerbs(group.command('repository').description('say where backups go'), run);
  group
    .command('backup')
    .description('back up a volume now, as the shoal.backup.* labels of its service say')
    .argument('<volume>', 'name or host path')
    .option('--node <name>', "back up only this node's copy of a per-node or device volume")
    .option('-d, --detach', 'do not wait for the backup')
    .option('--cancel', 'cancel a backup that is yet to stop the tasks')
    .action(async (name: string, flags: BackupFlags) => {
      const { runVolumeBackup } = await import('./volume-backups.ts');
      await run((context, signal) => runVolumeBackup(context, { name, flags }, signal));
    });
  group
    .command('snapshots')
    .description("list a volume's backups, the oldest first")
    .argument('<volume>', 'name or host path')
    .listOptions()
    .action(async (name: string, flags: OutputFlags) => {
      const { runVolumeSnapshots } = await import('./volume-backups.ts');
      await run((context, signal) => runVolumeSnapshots(context, { name, flags }, signal));
    });
  group
    .command('files')
    .description('list the files of a snapshot, a checkpoint or replaced content')
    .argument('<volume>', 'name or host path')
    .argument('[path]', 'a directory or file within the volume')
    .option('--at <id>', 'a snapshot, before-N or replaced content; the newest snapshot by default')
    .addOption(new Option('--snapshot <id>', 'like --at').conflicts('at'))
    .option('-R, --recursive', 'also list the subdirectories')
    .listOptions()
    .action(async (name: string, path: string | undefined, flags: OutputFlags) => {
      const { runVolumeFiles } = await import('./volume-backups.ts');
      await run((context, signal) => runVolumeFiles(context, { ...flags, name, path }, signal));
    });
  addReadVerbs(group, run);
  addBackupCheckVerbs(group, run);
}

function addReadVerbs(group: CliCommand, run: RunBody): void {
  group
    .command('restore')
    .description(
      "replace a volume's content with a snapshot, and keep the old content until a prune",
    )
    .argument('<volume>', 'name')
    .argument('[snapshot]', 'id, or with --undo that of a replaced content; the newest by default')
    .option('--undo', 'bring back what a restore or an import has replaced')
    .option('--cancel', 'stop the running restore or recovery, and leave the volume as it was')
    .option(
      '--at <time>',
      'for PostgreSQL with backup.rewind: such as "10m ago", "14:03 UTC" or latest',
    )
    .option('--alone', "leave the other volumes of the volume's services as they are")
    .option('-d, --detach', 'do not wait for the restore')
    .yesOption()
    .action(async (name: string, snapshot: string | undefined, flags: RestoreFlags) => {
      const { runVolumeRestore } = await import('./volume-restore.ts');
      await run((context, signal) => runVolumeRestore(context, { name, snapshot, flags }, signal));
    });
  group
    .command('dump')
    .description('print the output of shoal.backup.command that a snapshot holds')
    .argument('<volume>', 'name or host path')
    .argument('[snapshot]', 'id; the newest by default')
    .action(async (name: string, snapshot: string | undefined) => {
      const { runVolumeDump } = await import('./volume-backups.ts');
      await run((context, signal) => runVolumeDump(context, { name, snapshot }, signal));
    });
}

function addRepositoryVerbs(group: CliCommand, run: RunBody): void {
  group
    .command('set')
    .description('check a location for backups, and store it with its credentials')
    .argument(
      '[location]',
      'a restic repository such as s3:HOST/BUCKET, or an absolute path; by default the stored one',
    )
    .option(
      '--schedule <cron>',
      'when to back up the cluster and every volume without a schedule of its own, in UTC, or none',
    )
    .option(
      '--keep <retention>',
      'the snapshots to keep of those volumes, such as 7d,4w,6m, or all',
    )
    .option(
      '--password-file <file>',
      'read the master password from a file, or from standard input for -; by default the stored one is kept, or one is generated',
    )
    .option('--take-over', 'write to the location of another cluster, whose backups then stop')
    .option('--replace-password', 'allow a master password that differs from the stored one')
    .option(
      '--read-data',
      'read a part of the stored data each day, and all of it within a month; on at first',
    )
    .option('--no-read-data', 'check only the structure of the backups')
    .repeatableOption('-e, --env <name=value>', 'a variable for restic, such as AWS_ACCESS_KEY_ID')
    .repeatableOption('--env-file <file>', `read such variables from a file: ${s3KeysHelp}`)
    .option(
      '--cluster-schedule <cron>',
      "when to back up the cluster's state and its pushed images, in UTC, or none",
    )
    .action(async (location: string | undefined, flags: RepositoryFlags) => {
      const { runRepositorySet } = await import('./repository.ts');
      await run((context, signal) => runRepositorySet(context, { location, flags }, signal));
    });
  group
    .command('show')
    .description('show the location, without passwords')
    .jsonOption()
    .action(async (flags: { readonly json?: boolean }) => {
      const { runRepositoryShow } = await import('./repository.ts');
      await run((context, signal) => runRepositoryShow(context, flags, signal));
    });
}
