import type { ComposeConfigFlags } from './project.ts';
import { addRefusals } from './refusal-options.ts';
import { addProjectVerbs } from './verb-options.ts';
import { addRunVerb } from './run-options.ts';
import type { CliCommand, RunBody } from '../../verbs.ts';

/** Adds the flags that choose a Compose project. Their values are `ComposeOptions`. */
export function addComposeOptions(command: CliCommand): CliCommand {
  return command
    .repeatableOption(
      '-f, --file <file>',
      'Compose file, or - for standard input; later ones override earlier ones',
    )
    .option(
      '-p, --project-name <name>',
      'name of the project; else that in the file, or the directory',
    )
    .repeatableOption('--env-file <file>', 'file of variables to read instead of .env')
    .repeatableOption('--profile <name>', 'also enable the services of this profile')
    .option(
      '--project-directory <path>',
      "where relative paths start; else the first file's directory",
    );
}

/** Adds `compose`. Each verb reads the flags of `addComposeOptions` with `compose.opts()`. */
export function addComposeVerbs(program: CliCommand, run: RunBody): void {
  program.group('compose', 'the verbs of Docker Compose, on a stack', (compose) => {
    // The -f of `rm -f` is not the project's file.
    addComposeOptions(compose).passThroughOptions();
    addProjectVerbs(compose, run);
    addRunVerb(compose, run);
    addConfigVerb(compose, run);
    addRefusals(compose);
  });
}

function addConfigVerb(compose: CliCommand, run: RunBody): void {
  compose
    .command('config')
    .description('check a Compose project and print it merged, with its variables filled in')
    .choiceOption('--format <format>', 'format of the output (default: yaml)', ['yaml', 'json'])
    .option('-q, --quiet', 'only check')
    .option('--offline', 'do not ask the cluster for stored variables')
    .action(async (flags: ComposeConfigFlags) => {
      const { runComposeConfig } = await import('./project.ts');
      const { composeHost } = await import('./platform/compose-host.ts');
      await run((context, signal) =>
        runComposeConfig(context, { ...compose.opts(), ...flags }, composeHost(), signal),
      );
    });
}
