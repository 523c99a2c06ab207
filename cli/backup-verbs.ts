import type { Command } from 'commander';

import { defaultListenAddress } from '../common/pure/node-address.ts';
import type { BackupFlags, RestoreFlags } from './commands/backup.ts';
import { availabilityOption, dataPathHelp, listenHelp } from './swarm-verbs.ts';
import { collect, type RunBody } from './verbs.ts';

/** Adds `backup` and `restore`. */
export function addBackupVerbs(program: Command, run: RunBody): void {
  program
    .command('backup')
    .description('save the state of the swarm, encrypted with $SHOAL_BACKUP_PASSPHRASE or a key')
    .argument('<file>', 'the file to write, or - for standard output')
    .option('-r, --recipient <key>', 'encrypt to this age public key instead (repeatable)', collect)
    .action(async (file: string, flags: BackupFlags) => {
      const { runBackup } = await import('./commands/backup.ts');
      await run((context, signal) => runBackup(context, { file, flags }, signal));
    });
  program
    .command('restore')
    .description('make this empty node the only manager of the swarm in a backup')
    .argument('<file>', 'what "shoal backup" wrote, or - for standard input')
    .option('-i, --identity <file>', 'age key file, for a backup made with --recipient', collect)
    .option('--advertise-addr <address>', 'address (with optional port) that other nodes use')
    .option('--listen-addr <address>', listenHelp, defaultListenAddress)
    .option('--data-path-addr <address>', dataPathHelp)
    .addOption(availabilityOption())
    .action(async (file: string, flags: RestoreFlags) => {
      const { runRestore } = await import('./commands/backup.ts');
      await run((context, signal) => runRestore(context, { file, flags }, signal));
    });
}
