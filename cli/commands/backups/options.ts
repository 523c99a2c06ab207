import { InvalidArgumentError } from 'commander';

import { s3KeysHelp } from '../../../common/pure/backups/s3-keys.ts';
import type { BackupFlags, RestoreFlags } from './backup.ts';
import { onOwnNode } from '../context.ts';
import { addAddressOptions, availabilityOption } from '../swarm/options.ts';
import type { CliCommand, RunBody } from '../../verbs.ts';

/** Adds `backup` and `restore`. */
export function addBackupVerbs(program: CliCommand, run: RunBody): void {
  program
    .command('backup')
    .description(
      'save the state of the swarm, encrypted with $SHOAL_BACKUP_PASSPHRASE or a key; for data, see "shoal volume backup"',
    )
    .argument('[file]', 'the file to write, or - for standard output')
    .option(
      '--now',
      'back up to the backup repository instead, with file trees and pushed images but no volumes: see "shoal volume backup"',
    )
    .repeatableOption(
      '-r, --recipient <key>',
      'encrypt to this age public key instead (repeatable)',
    )
    .action(async (file: string | undefined, flags: BackupFlags) => {
      const { runBackup } = await import('./backup.ts');
      await run((context, signal) => runBackup(context, { file, flags }, signal));
    });
  addRestoreVerb(program, run);
}

function addRestoreVerb(program: CliCommand, run: RunBody): void {
  const command = program
    .command('restore')
    .description('bring back a lost cluster on this empty node, from its backups or from a file')
    .argument('[file]', 'what "shoal backup" wrote, or - for standard input')
    .option('--from <location>', 'restore everything from this backup location instead');
  addLocationOptions(command)
    .option('--nodes <count>', 'wait until this many nodes have joined (default: 1)', nodeCount)
    .option('--dry-run', 'only show the plan')
    .yesOption()
    .repeatableOption('-i, --identity <file>', 'age key file, for a backup made with --recipient');
  addAddressOptions(command)
    .addOption(availabilityOption())
    .action(async (file: string | undefined, flags: RestoreFlags) => {
      const { runRestore } = await import('./backup.ts');
      await run((context, signal) => runRestore(onOwnNode(context), { file, flags }, signal));
    });
}

/** Adds the options that open a backup location for a restore. */
export function addLocationOptions(command: CliCommand): CliCommand {
  return command
    .option('--password-file <file>', 'the master password of the backups, or - for standard input')
    .repeatableOption('-e, --env <name=value>', 'a variable for restic, such as AWS_ACCESS_KEY_ID')
    .repeatableOption('--env-file <file>', `read such variables from a file: ${s3KeysHelp}`)
    .option('--snapshot <id>', "the snapshot of the cluster's state; the newest by default")
    .option('--rehearse', 'restore a separate copy that leaves the cluster and its backups alone');
}

function nodeCount(text: string): number {
  if (/^[1-9]\d{0,3}$/.test(text)) return Number(text);
  throw new InvalidArgumentError('Give a number from 1 to 9999.');
}
