import type { Command } from 'commander';

import { jsonOption, type RunBody, type VerbPorts } from './verbs.ts';

/** Adds `volume`. */
export function addVolumeVerbs(program: Command, { run, lazy }: VerbPorts): void {
  const group = program.command('volume').description('manage the local volumes of all nodes');
  lazy.add(program, group, () => {
    addListVerbs(group, run);
  });
}

function addListVerbs(group: Command, run: RunBody): void {
  group
    .command('ls')
    .alias('list')
    .description('list the volumes of all nodes, with their homes and copies')
    .addOption(jsonOption())
    .option('-q, --quiet', 'print only the names')
    .action(async (flags: { readonly json?: boolean; readonly quiet?: boolean }) => {
      const { runVolumeLs } = await import('./commands/volumes.ts');
      await run((context, signal) => runVolumeLs(context, flags, signal));
    });
  group
    .command('inspect')
    .description("show a volume's home, its copies and its latest operation")
    .argument('<volume>', 'name or host path')
    .addOption(jsonOption())
    .action(async (name: string, flags: { readonly json?: boolean }) => {
      const { runVolumeInspect } = await import('./commands/volumes.ts');
      await run((context, signal) => runVolumeInspect(context, { name, flags }, signal));
    });
}
