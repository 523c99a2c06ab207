import { Option } from 'commander';

import { archiveHost as host } from './platform/archive-host.ts';
import type { ArchiveArgs } from './archives/import.ts';
import type { OutputFlags } from '../context.ts';
import type { RecoverFlags } from './home.ts';
import type { VolumeMoveFlags } from './move.ts';
import type { CliCommand, RunBody } from '../../verbs.ts';
import { addVolumeBackupVerbs } from '../backups/backup-options.ts';
import { addStandbyVerbs } from '../standby/options.ts';

/** Adds `volume`. */
export function addVolumeVerbs(program: CliCommand, run: RunBody): void {
  program
    .command('volume')
    .description('manage the local volumes of all nodes, and back up and restore their data')
    .fillLazily((group) => {
      addListVerbs(group, run);
      addMoveVerb(group, run);
      addStandbyVerbs(group, run);
      addArchiveVerbs(group, run);
      addRemovalVerbs(group, run);
      addHomeVerbs(group, run);
      addVolumeBackupVerbs(group, run);
    });
}

function addMoveVerb(group: CliCommand, run: RunBody): void {
  group
    .command('move')
    .description('move a volume and its services to another node, with a short stop')
    .argument('<volume>')
    .argument('[node]', 'the destination')
    .option('--overwrite', "replace the destination's copy even if it is not stale")
    .option('-d, --detach', 'do not wait for the move')
    .addOption(new Option('--cancel', 'cancel the move that is under way').conflicts('overwrite'))
    .yesOption()
    .action(async (name: string, node: string | undefined, flags: VolumeMoveFlags) => {
      const { runVolumeMove } = await import('./move.ts');
      await run((context, signal) => runVolumeMove(context, { name, node, flags }, signal));
    });
}

function addArchiveVerbs(group: CliCommand, run: RunBody): void {
  group
    .command('import')
    .description('fill a volume from a directory or a tar archive')
    .argument('<volume>', 'name')
    .argument('<path>', 'a directory, a tar file that may be gzipped, or - for standard input')
    .option('--node <node>', 'the home of a new volume; by default one that suits its services')
    .option('--overwrite', "replace the volume's data; its tasks stop for a moment")
    .action(async (name: string, path: string, flags: ArchiveArgs['flags']) => {
      const { runVolumeImport } = await import('./archives/import.ts');
      await run((context, signal) => runVolumeImport(context, { name, path, flags, host }, signal));
    });
  group
    .command('export')
    .description("copy a volume's files to a new directory or a tar archive")
    .argument('<volume>', 'name')
    .argument('<path>', 'a new directory, a .tar, .tar.gz or .tgz file, or - for standard output')
    .option('--node <node>', "read this node's copy; by default the home's")
    .option('--overwrite', 'replace an existing archive file')
    .option('--live', 'pause no container, and keep the copy even if the volume changes meanwhile')
    .addOption(
      new Option('--at <id>', 'read a snapshot, latest, before-N or replaced content').conflicts([
        'node',
        'snapshot',
      ]),
    )
    .addOption(new Option('--snapshot <id>', 'like --at').conflicts('node'))
    .option('--path <path>', 'with --at: only this file or directory')
    .action(async (name: string, path: string, flags: ArchiveArgs['flags']) => {
      const { runVolumeExport } = await import('./archives/export.ts');
      await run((context, signal) => runVolumeExport(context, { name, path, flags, host }, signal));
    });
}

function addListVerbs(group: CliCommand, run: RunBody): void {
  group
    .listCommand('list the volumes of all nodes, with their homes and copies')
    .jsonOption()
    .option('-q, --quiet', 'print only the names')
    .listFormatOption()
    .action(async (flags: OutputFlags & { readonly quiet?: boolean }) => {
      const { runVolumeLs } = await import('./volumes.ts');
      await run((context, signal) => runVolumeLs(context, flags, signal));
    });
  group
    .command('inspect')
    .description("show a volume's home, its copies and its latest operation")
    .argument('<volume>', 'name or host path')
    .inspectOptions()
    .action(async (name: string, flags: OutputFlags) => {
      const { runVolumeInspect } = await import('./volumes.ts');
      await run((context, signal) => runVolumeInspect(context, { name, flags }, signal));
    });
}

function addRemovalVerbs(group: CliCommand, run: RunBody): void {
  group
    .removeCommand("remove an unused volume with its stale copies, or one node's copy")
    .argument('<volume>', "name or host path; a host path's files are never deleted")
    .option('--node <node>', "remove only this node's copy, also a diverged one")
    .yesOption()
    .action(async (name: string, flags: { readonly node?: string; readonly yes?: boolean }) => {
      const { runVolumeRm } = await import('./remove.ts');
      await run((context, signal) => runVolumeRm(context, { name, flags }, signal));
    });
  group
    .command('prune')
    .description(
      'remove the stale and partial copies that moves have left behind, and what restores have replaced',
    )
    .yesOption()
    .action(async (flags: { readonly yes?: boolean }) => {
      const { runVolumePrune } = await import('./remove.ts');
      await run((context, signal) => runVolumePrune(context, flags, signal));
    });
}

function addHomeVerbs(group: CliCommand, run: RunBody): void {
  group
    .command('adopt')
    .description("make a node's copy the volume's home")
    .argument('<volume>', 'name or host path')
    .argument('<node>', 'host name or id')
    .yesOption()
    .action(async (name: string, node: string, { yes }: { readonly yes?: boolean }) => {
      const { runVolumeAdopt } = await import('./home.ts');
      await run((context, signal) => runVolumeAdopt(context, { name, node, yes }, signal));
    });
  group
    .command('recover')
    .description('give up a lost home, and continue on another node with older data or none')
    .argument('<volume>', 'name or host path')
    .requiredOption('--to <node>', 'the new home')
    .addOption(
      new Option('--from <source>', 'where the data comes from')
        .choices(['backup', 'stale', 'empty'])
        .makeOptionMandatory(),
    )
    .option('--snapshot <id>', 'with --from backup: the snapshot; the newest by default')
    .option('--at <time>', "with --from backup: stop the replay of PostgreSQL's log at this time")
    .option('--alone', "with --from backup: leave out the other volumes of the volume's services")
    .yesOption()
    .action(async (name: string, flags: RecoverFlags) => {
      const { runVolumeRecover } = await import('./home.ts');
      await run((context, signal) => runVolumeRecover(context, { name, flags }, signal));
    });
}
