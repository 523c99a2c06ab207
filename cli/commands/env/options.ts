import type { CliCommand, RunBody } from '../../verbs.ts';
import type * as verbs from './env.ts';

/** Adds `env`. */
export function addEnvVerbs(program: CliCommand, run: RunBody): void {
  program.group('env', "keep a stack's variables in the cluster, in place of .env", (group) =>
    addVerbs(group, run),
  );
}

function addVerbs(group: CliCommand, run: RunBody): void {
  const add = (name: string, verb: keyof typeof verbs, description: string): CliCommand => {
    const command = group.command(name).description(description);
    return command
      .option(
        '-p, --project-name <name>',
        "stack, or pattern of previews such as 'pr-*'; else the project's stack",
      )
      .repeatableOption('-f, --file <file>', 'Compose file that names the stack')
      .repeatableOption(
        '--env-file <file>',
        'file of variables that name the stack or its cluster, instead of .env',
      )
      .action(async () => {
        const body = (await import('./env.ts'))[verb];
        const { composeHost } = await import('../compose/platform/compose-host.ts');
        const { projectDisk: disk } = await import('../stacks/platform/project-disk.ts');
        const flags = command.opts();
        const args = { options: flags, flags, words: command.args, host: composeHost(), disk };
        const { reachEnvCluster } = await import('./cluster.ts');
        await run(async (context, signal) => {
          const imported = verb === 'runEnvImport' ? args.words[0] : undefined;
          await reachEnvCluster(context, { ...args, imported }, signal);
          await body(context, args, signal);
        });
      });
  };
  add('set', 'runEnvSet', 'store variables for the next deploy').argument(
    '<variable...>',
    'NAME=VALUE, or a single NAME whose value is on standard input',
  );
  add('get', 'runEnvGet', 'print the value of a stored variable').argument('<variable>', 'name');
  add('generate', 'runEnvGenerate', 'store random values, and never replace one')
    .argument('<variable...>', 'names')
    .option('--length <characters>', 'from 16 to 1024; 32 by default')
    .option('--encoding <name>', 'hex (the default), alphanumeric or base64url');
  add('unset', 'runEnvUnset', 'remove stored variables').argument('<variable...>', 'names');
  add('ls', 'runEnvLs', 'list the stored variables, and which of them wait for a deploy')
    .alias('list')
    .option('-a, --all', 'list those of all stacks and patterns')
    .listOptions();
  add('import', 'runEnvImport', 'store the variables of a file, and keep the others').argument(
    '[file]',
    "file, or - for standard input; else the project's .env",
  );
  add(
    'export',
    'runEnvExport',
    'print the stored variables with their values, as a .env file',
  ).jsonOption('print a JSON object');
}
