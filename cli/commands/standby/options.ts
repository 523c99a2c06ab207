import type { CliCommand, RunBody } from '../../verbs.ts';
import type { StandbyArguments, StandbyFlags } from './standby.ts';

/** Adds `volume standby`. */
export function addStandbyVerbs(volume: CliCommand, run: RunBody): void {
  const group = volume
    .command('standby')
    .description(
      'keep a current copy of a volume on a second node, which takes over (experimental)',
    );
  const verb = (name: string, description: string): CliCommand =>
    group
      .command(name)
      .description(description)
      .option('--plan', 'show what would happen, and change nothing')
      .option('-d, --detach', 'do not wait for the outcome');
  const start = async (given: StandbyArguments): Promise<void> => {
    const { runVolumeStandby } = await import('./standby.ts');
    await run((context, signal) => runVolumeStandby(context, given, signal));
  };
  verb('add', 'give volumes a standby, with a short stop of their services')
    .argument('<volume...>', 'all volumes of a service')
    .requiredOption('--size <size>', 'what each volume reserves on both nodes, such as 20G')
    .option('--node <node>', "the standby's node; by default one that suits the services")
    .action((names: string[], flags: StandbyFlags) => start({ verb: 'add', names, flags }));
  verb('grow', 'enlarge a volume and its standby, without a stop')
    .argument('<volume>')
    .argument('<size>', 'the new size, such as 40G')
    .action((name: string, size: string, flags: StandbyFlags) =>
      start({ verb: 'grow', names: [name], flags: { ...flags, size } }),
    );
  verb('rm', 'make volumes plain again, with a short stop of their services')
    .alias('remove')
    .argument('<volume...>', 'all volumes of a service')
    .yesOption()
    .action((names: string[], flags: StandbyFlags) => start({ verb: 'remove', names, flags }));
  verb('verify', 'compare the two copies of volumes block by block, without a stop')
    .argument('<volume...>')
    .action((names: string[], flags: StandbyFlags) => start({ verb: 'verify', names, flags }));
  verb('promote', 'choose the copy that counts, after a second fault or when the copies differ')
    .argument('<volume>')
    .argument('<node>', 'the node whose copy is to count')
    .yesOption()
    .action((name: string, node: string, flags: StandbyFlags) =>
      start({ verb: 'promote', names: [name], flags: { ...flags, node } }),
    );
}
