import { InvalidArgumentError, Option } from 'commander';

import type { ComposeOptions } from '../../compose/load/discover.ts';
import type { CliCommand, CommandBody, RunBody } from '../../verbs.ts';
import type { CommandContext } from '../context.ts';
import type { StackRmFlags } from '../stacks/remove.ts';
import type { ComposeExecFlags } from './containers.ts';
import type { ChangeArgs } from './deployed.ts';
import type { ProjectArgs } from './find-stack.ts';
import type { BuildFlags, PullFlags } from './images.ts';
import type { ListFlags, LogsFlags, PsFlags } from './inspect.ts';
import type { StopFlags } from './lifecycle.ts';
import type { UpFlags } from './up.ts';
import { addImageOptions } from '../stacks/image-options.ts';
import { inProjectFolder, loadDeployPorts, runOnProject } from './runner-options.ts';

type Verb<Args> = (context: CommandContext, args: Args, signal: AbortSignal) => Promise<void>;

/** Runs verbs on the project that the flags of `compose` choose. */
class Runner {
  readonly #compose: CliCommand;
  readonly #run: RunBody;

  constructor(compose: CliCommand, run: RunBody) {
    this.#compose = compose;
    this.#run = run;
  }

  async read<More>(verb: Verb<ProjectArgs & More>, more: More): Promise<void> {
    const options = this.#compose.opts<ComposeOptions>();
    const { withStoredVariables } = await import('../env/stored.ts');
    await runOnProject(this.#run, options, async (context, local, signal) => {
      const host = await withStoredVariables(context, { options, host: local }, signal);
      await verb(context, { options, host, ...more }, signal);
    });
  }

  async change<More extends Pick<ChangeArgs, 'services'>>(
    verb: Verb<ChangeArgs & More>,
    more: More,
  ): Promise<void> {
    const { projectDisk: disk } = await import('../stacks/platform/project-disk.ts');
    const { asComposeFailure } = await import('./up.ts');
    await this.read(verb, { disk, ...more }).catch(asComposeFailure);
  }
}

/** Adds the verbs that act on a stack. */
export function addProjectVerbs(compose: CliCommand, run: RunBody): void {
  const runner = new Runner(compose, run);
  addUpAndDown(compose, runner);
  addLifecycle(compose, runner);
  addLists(compose, runner, run);
  addContainerVerbs(compose, runner);
  addImageVerbs(compose, runner);
}

function verbOn(compose: CliCommand, name: string, description: string): CliCommand {
  return compose
    .command(name)
    .description(description)
    .argument('[service...]', 'names in the Compose file; else all');
}

/** A flag of Compose that asks for what Shoal does anyway. */
function always(flags: string, what: string): Option {
  return new Option(flags, `accepted for Compose's sake: ${what}`);
}

function addUpAndDown(compose: CliCommand, runner: Runner): void {
  addImageOptions(
    verbOn(
      compose,
      'up',
      'build and release services with their dependencies, then follow their logs',
    ),
  )
    .option('-d, --detach', 'end after the verdict, without following the logs')
    .option('--wait', 'the same as --detach')
    .option('--wait-timeout <seconds>', 'fail the release after this time (default 600)')
    .option('--no-deps', 'leave out the dependencies of the named services')
    .choiceOption('--pull <policy>', 'with always, look every tag up again', [
      'always',
      'missing',
      'policy',
    ])
    .option('--force-recreate', 'also replace the tasks of unchanged services')
    .option('--remove-orphans', 'remove the services that the project no longer has')
    .option('--dry-run', 'print the plan and change nothing')
    .option('--timestamps', 'print the time of each log line')
    .yesOption()
    .acceptOption()
    .verboseOption()
    .restoreOptions()
    .addOption(always('--quiet-pull', 'pulls print no progress'))
    .addOption(always('--no-color', 'Shoal adds no colours'))
    .action(async (services: string[], flags: UpFlags) => {
      const { runComposeUp } = await import('./up.ts');
      await runner.change(runComposeUp, { ...(await loadDeployPorts()), services, flags });
    });
  verbOn(compose, 'down', 'remove the stack, or services with their dependents, and keep the data')
    .addOption(timeoutOption())
    .option(
      '-v, --volumes',
      'also delete its logs and its named and anonymous volumes, but no data of a path',
    )
    .yesOption()
    .addOption(always('--remove-orphans', 'they go with the stack'))
    .action(async (services: string[], flags: StackRmFlags & StopFlags) => {
      await runner.change((await import('./down.ts')).runComposeDown, { services, flags });
    });
}

function addLifecycle(compose: CliCommand, runner: Runner): void {
  verbOn(compose, 'stop', 'stop containers, and keep them for start, restart or up')
    .addOption(timeoutOption())
    .action(async (services: string[], flags: StopFlags) => {
      await runner.change((await import('./lifecycle.ts')).runComposeStop, { services, flags });
    });
  verbOn(compose, 'start', 'start stopped services with their dependencies')
    .addOption(always('--wait', 'it always waits'))
    .option('--wait-timeout <seconds>', 'fail after this time (default 600)', parseSeconds)
    .action(async (services: string[], flags: { waitTimeout?: number }) => {
      await runner.change((await import('./lifecycle.ts')).runComposeStart, { services, flags });
    });
  verbOn(compose, 'restart', 'stop the containers of services, and start them again')
    .option('--no-deps', 'leave out the services that depend on them with restart: true')
    .addOption(timeoutOption())
    .action(async (services: string[], flags: StopFlags & { deps: boolean }) => {
      await runner.change((await import('./lifecycle.ts')).runComposeRestart, { services, flags });
    });
}

function timeoutOption(): Option {
  const description = 'kill a container after this time; else after its stop_grace_period';
  return new Option('-t, --timeout <seconds>', description).argParser(parseSeconds);
}

function parseSeconds(text: string): number {
  if (/^\d{1,6}$/.test(text)) return Number(text);
  throw new InvalidArgumentError('It must be a number of seconds, from 0 to 999999.');
}

function addLists(compose: CliCommand, runner: Runner, run: RunBody): void {
  const format = 'print with a Go template, "table TEMPLATE" or "json"';
  verbOn(compose, 'ps', "list the stack's replicas")
    .option('-a, --all', 'also those that have exited or are stopped')
    .option('-q, --quiet', 'print only the names of the containers')
    .option('--services', 'print only the names of the services')
    .repeatableOption(
      '--status <state>',
      'only created, running, restarting or exited ones; repeatable',
    )
    .option('--format <template>', format)
    .addOption(always('--no-trunc', 'nothing is truncated'))
    .action(async (services: string[], flags: PsFlags) => {
      await runner.read((await import('./inspect.ts')).runComposePs, { services, flags });
    });
  compose
    .command('ls')
    .description('list the stacks that run')
    .option('-a, --all', 'also those that are stopped')
    .option('-q, --quiet', 'print only the names')
    .option('--format <template>', format)
    .action(async (flags: ListFlags) => {
      const { runComposeLs } = await import('./inspect.ts');
      const options = compose.opts<ComposeOptions>();
      const body: CommandBody = (context, signal) => runComposeLs(context, flags, signal);
      await (Object.keys(options).length === 0
        ? inProjectFolder(run, 'reads')(body)
        : runOnProject(run, options, (context, _, signal) => body(context, signal)));
    });
  verbOn(compose, 'logs', 'show the logs of services, merged by time')
    .option('-f, --follow', 'follow the logs until interrupted')
    .option('-n, --tail <count>', 'number of lines from the end (default all)')
    .option('--since <time>', 'only lines after this time, such as 2026-11-24T12:00:00Z or 42m')
    .option('--until <time>', 'only lines up to this time')
    .option('-t, --timestamps', 'print the time of each line')
    .option('--no-log-prefix', 'print the lines without their task')
    .addOption(always('--no-color', 'Shoal adds no colours'))
    .action(async (services: string[], flags: LogsFlags) => {
      await runner.read((await import('./inspect.ts')).runComposeLogs, { services, flags });
    });
}

function addContainerVerbs(compose: CliCommand, runner: Runner): void {
  compose
    .command('exec')
    .description("run a command in a service's container; exits with the command's code")
    .argument('<service>', 'name in the Compose file')
    .argument('<command...>', 'the command and its arguments')
    .addOption(always('-i, --interactive', 'it always sends standard input'))
    .addOption(always('-t, --tty', 'the command gets a terminal if you have one'))
    .option('-d, --detach', 'run the command in the background')
    .option('-T, --no-tty', 'give the command no terminal')
    .addOption(new Option('--no-TTY').hideHelp())
    .option('--index <number>', 'the replica; else the first that runs')
    .option('-u, --user <user>', 'run as NAME or UID[:GID]')
    .option('-w, --workdir <directory>', 'run in this directory')
    .repeatableOption('-e, --env <name=value>', 'set a variable; repeatable')
    .passThroughOptions()
    .action(async (service: string, words: string[], flags: ComposeExecFlags) => {
      const command = words[0] === '--' ? words.slice(1) : words;
      const { runComposeExec } = await import('./containers.ts');
      await runner.read(runComposeExec, { service, command, flags });
    });
  compose
    .command('cp')
    .description("copy files between a service's containers and this machine")
    .argument('<source>', 'SERVICE:PATH or a local path')
    .argument('<target>', 'a local path, - for a tar archive on standard output, or SERVICE:PATH')
    .option('--index <number>', 'the replica; else from the first, or to all')
    .action(async (source: string, target: string, flags: { index?: string }) => {
      const { copyHost: files } = await import('./platform/copy-host.ts');
      const { runComposeCp } = await import('./containers.ts');
      await runner.read(runComposeCp, {
        ...(await loadDeployPorts()),
        source,
        target,
        files,
        flags,
      });
    });
}

function addImageVerbs(compose: CliCommand, runner: Runner): void {
  verbOn(compose, 'pull', 'make the next up run the newest image of each tag')
    .option('--include-deps', 'also for the dependencies of the named services')
    .option('--ignore-pull-failures', 'succeed although a registry lacks an image')
    .option('-q, --quiet', 'print only failures')
    .addOption(always('--ignore-buildable', 'it leaves out the services with a build'))
    .action(async (services: string[], flags: PullFlags) => {
      await runner.change((await import('./images.ts')).runComposePull, { services, flags });
    });
  verbOn(compose, 'build', 'build images for the next up or run')
    .option('--no-cache', 'build also unchanged images, and use no cached layers')
    .option('--pull', 'pull newer base images')
    .option('--with-dependencies', 'also for the dependencies of the named services')
    .option('-q, --quiet', 'print only failures')
    .action(async (services: string[], flags: BuildFlags) => {
      const { dockerHost } = await import('../../platform/docker-host.ts');
      const { runComposeBuild } = await import('./images.ts');
      await runner.change(runComposeBuild, { services, flags, docker: dockerHost() });
    });
}
