import { Option } from 'commander';

import { addLoginOption } from '../stacks/image-options.ts';
import type { RunFlags } from './run.ts';
import type { CliCommand, RunBody } from '../../verbs.ts';
import { loadDeployPorts, runOnProject } from './runner-options.ts';

/** Adds `compose run`. */
export function addRunVerb(compose: CliCommand, run: RunBody): void {
  const command = compose
    .enablePositionalOptions()
    .command('run')
    .description("run a command once, with a service's settings and data; exits with its code")
    .argument('<service>', "the service's name in the Compose file")
    .argument('[command...]', "replaces the service's command")
    .option('--rm', 'remove it when it ends; otherwise its log stays for a day')
    .option('-d, --detach', 'run it without a client, and print its name')
    .option('--name <name>', 'name of the one-off')
    .option('-T, --no-tty', 'no terminal; the default unless input and output are one')
    .option('-t, --tty', 'require a terminal')
    .option('-i, --interactive', 'send standard input to the command (default)')
    .option('--interactive=false', 'do not read standard input')
    .option('--entrypoint <command>', "replace the image's entrypoint")
    .repeatableOption('-e, --env <name=value>', 'set a variable; repeatable')
    .repeatableOption('-l, --label <name=value>', 'set a label of the container; repeatable')
    .option('-u, --user <user>', 'run as NAME or UID[:GID]')
    .option('-w, --workdir <directory>', 'run in this directory')
    .repeatableOption(
      '-v, --volume <mount>',
      'mount a volume, or with :ro a copy of a local path; repeatable',
    )
    .repeatableOption('--cap-add <capability>', 'add a Linux capability; repeatable')
    .repeatableOption('--cap-drop <capability>', 'drop a Linux capability; repeatable')
    .option('--no-deps', 'do not start the services that it depends on')
    .option('--checkpoint', "first copy the stack's volumes, and run nothing if that fails")
    .option('--no-checkpoint', 'take no checkpoint before a job that the service depends on')
    .option('--build', 'build the images even if the cluster has them')
    .choiceOption('--pull <policy>', 'look its tag up again', ['always', 'missing', 'policy'])
    .option('--quiet-pull', 'do not say what it waits for')
    .yesOption()
    .acceptOption()
    .restoreOptions()
    .passThroughOptions()
    .action(async (service: string, words: string[], flags: RunFlags) => {
      const { runOneOff } = await import('./run.ts');
      const ports = await loadDeployPorts();
      const args = { ...ports, options: compose.opts(), service, flags };
      const given = words[0] === '--' ? words.slice(1) : words;
      await runOnProject(run, args.options, (context, host, signal) =>
        runOneOff(context, { ...args, host, command: given }, signal),
      );
    });
  addLoginOption(command);
  command.addOption(new Option('--no-TTY').hideHelp().implies({ tty: false }));
}
