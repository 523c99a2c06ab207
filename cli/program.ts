import { decodeValue } from '../common/pure/text/text.ts';
import { addImportVerbs } from './commands/import/options.ts';
import { addStackVerbs } from './commands/stacks/options.ts';
import { type Command, CommanderError, Option } from 'commander';

import { packageCommit, packageVersion } from '../common/platform/package-version.ts';
import { addAccessVerbs } from './commands/access/options.ts';
import { addBackupVerbs } from './commands/backups/options.ts';
import { addClusterVerbs } from './commands/cluster/options.ts';
import { addComposeVerbs } from './commands/compose/options.ts';
import { describeCommand } from './describe-command.ts';
import { decoded, exitCodes } from './commands/context.ts';
import { defaultHost, type Target } from './platform/contexts.ts';
import { addDataVerbs } from './commands/secret/options.ts';
import { addExecVerb } from './commands/task/exec-options.ts';
import { addExplainVerbs } from './commands/explain/options.ts';
import { addHelpVerb } from './commands/help/options.ts';
import { addImageVerbs } from './commands/images/options.ts';
import { addJobVerbs } from './commands/job/options.ts';
import { addNetworkVerbs } from './commands/network/options.ts';
import { addNodeVerbs } from './commands/node/options.ts';
import { addNotifyVerbs } from './commands/notify/options.ts';
import { addEncryptionVerbs } from './commands/encryption/options.ts';
import { addAddressVerbs } from './commands/address/options.ts';
import { addRiskVerbs } from './commands/risk/options.ts';
import type { CommandInfo } from './render/command-info.ts';
import { addRouteVerbs } from './commands/route/options.ts';
import { addServiceVerbs } from './commands/service/options.ts';
import { addCompletionVerb, addSwarmVerbs } from './commands/swarm/options.ts';
import { addTaskVerbs } from './commands/task/options.ts';
import { CliCommand, type CommandBody, type RunBody } from './verbs.ts';
import { addVolumeVerbs } from './commands/volumes/options.ts';
import { addDashboardVerb } from './commands/dashboard/options.ts';
import { addEnvVerbs } from './commands/env/options.ts';

/** The output streams and daemon access that the CLI gets from its process. */
export interface ProgramPorts {
  /** Runs `body` against the daemon that `target` names. */
  readonly run: (target: Target, body: CommandBody) => Promise<void>;
  readonly out: (text: string) => void;
  readonly err: (text: string) => void;
}

/** The CLI's command tree, which parses arguments and runs the selected command. */
export interface Program {
  /**
   * Runs the command that `argv` selects.
   * @returns the exit code; usage errors have already been printed.
   * @throws what the command throws.
   */
  run(argv: readonly string[]): Promise<number>;

  /** All commands and options, for completion and the reference page. */
  describe(): CommandInfo;
}

/** What the exit codes mean, as help shows it. */
export const exitCodeHelp: string = `
Exit codes:
  0    done; a command that waits says so only when the service has converged to what was asked for
  1    a request, a change or a check failed, or the connection was lost: the change may then continue
  2    wrong command, option or argument: nothing was asked of the daemon
  3    the update failed and was rolled back: the service runs as before
  4    the update or the rollback stopped half-way: tasks of two specs are there
  130  interrupted: the requested operation continues in the background

Run "shoal daemon --help" for the options of the node itself.
`;

const firstSteps = `To deploy the Compose project in this folder:
  shoal cluster up root@SERVER   set up a server, once
  shoal deploy                   build the project and release it
  shoal status                   see what runs and what is wrong
  shoal help WORD                explain a command, a problem or a key`;

/** The headings of `shoal --help`, each with its commands, in the order of the help and the reference page. */
const helpGroups: Readonly<Record<string, string>> = {
  'Deploying:': 'deploy stack compose env outdated',
  'Diagnosis:': 'status risk doctor ps top explain timeline notify dashboard',
  'Services:': 'service job exec port-forward rebalance',
  'Resources:': 'network volume route address secret config',
  'Images:': 'push image registry',
  'Cluster:':
    'cluster node backup restore encryption import daemon init join join-token leave unlock unlock-key ca',
  'Remote access:': 'token context system',
  'Help:': 'help completion',
};

/** Builds the tree of commands. Each loads its code only when it runs. */
export function buildProgram(ports: ProgramPorts): Program {
  const program = new CliCommand('shoal');
  program
    .description('Shoal runs Docker Compose projects on a few servers of your own.')
    .enablePositionalOptions()
    .exitOverride()
    .configureOutput({ writeOut: ports.out, writeErr: ports.err })
    .configureHelp({ showGlobalOptions: true, sortSubcommands: false, commandDescription })
    .showHelpAfterError('(add --help for more)')
    .option(
      '-H, --host <address>',
      `unix:///PATH, tcp://HOST:PORT or ssh://[USER@]HOST[:PORT] of the daemon, or of several managers with commas; else SHOAL_HOST, the context or ${defaultHost}`,
    )
    .addOption(
      new Option(
        '--context <name>',
        'context to use; else SHOAL_CONTEXT or the current one',
      ).conflicts('host'),
    )
    .option('-v, --version', 'print the version and the commit')
    .addHelpText('after', exitCodeHelp)
    .hook('preAction', (_, command) => checkFormatOption(command))
    .on('option:version', () => printVersion(ports));
  const run: RunBody = (body) => ports.run(program.opts<Target>(), body);
  addSwarmVerbs(program, run);
  addBackupVerbs(program, run);
  addStackVerbs(program, run);
  addServiceVerbs(program, run);
  addComposeVerbs(program, run);
  addJobVerbs(program, run);
  addTaskVerbs(program, run);
  addExplainVerbs(program, run);
  addNotifyVerbs(program, run);
  addEncryptionVerbs(program, run);
  addRiskVerbs(program, run);
  addExecVerb(program, run);
  addDashboardVerb(program, run);
  addNodeVerbs(program, run);
  addClusterVerbs(program, run);
  addNetworkVerbs(program, run);
  addVolumeVerbs(program, run);
  addRouteVerbs(program, run);
  addAddressVerbs(program, run);
  addDataVerbs(program, run);
  addEnvVerbs(program, run);
  addImageVerbs(program, run);
  addImportVerbs(program, run);
  addAccessVerbs(program, run);
  addCompletionVerb(program, ports.out);
  addHelpVerb(program, ports.out);
  groupCommands(program);
  program.on('command:*', ([word = '']: readonly string[]) => refuseCommand(program, word));
  const describe = (): CommandInfo => {
    program.fillAll();
    return describeCommand(program);
  };
  return {
    run: async (argv) => {
      if (argv[0] === completeVerb) return complete(describe(), argv.slice(1), ports);
      const words = decoded(() => decodeArguments(program, argv, ports.err));
      // A `help` command does not trigger the lazy subcommand hooks, so build the whole tree first.
      if (words.includes('help')) program.fillAll();
      return runProgram(program, words, ports);
    },
    describe,
  };
}

function printVersion({ out }: ProgramPorts): never {
  const commit = packageCommit();
  out(`shoal ${packageVersion()}${commit === undefined ? '' : ` (commit ${commit})`}\n`);
  throw new CommanderError(0, 'commander.version', '');
}

function commandDescription(command: Command): string {
  return command.parent ? command.description() : `${command.description()}\n\n${firstSteps}`;
}

/** Suggests the commands that end with a verb such as `logs`. For any other word, Commander suggests a similar one. */
function refuseCommand(program: CliCommand, word: string): void {
  program.fillAll();
  const groups = program.commands
    .filter(({ commands }) => commands.some((one) => [one.name(), ...one.aliases()].includes(word)))
    .map((group) => group.name());
  const usual = groups.filter((name) => ['stack', 'compose', 'service'].includes(name));
  const lines = (usual.length > 0 ? usual : groups).map((name) => `"shoal ${name} ${word}"`);
  // Commander's types omit this method.
  if (lines.length === 0) (program as CliCommand & { unknownCommand(): never }).unknownCommand();
  const list = [lines.slice(0, -1).join(', '), lines.at(-1)].filter(Boolean).join(' or ');
  program.error(`error: unknown command '${word}'\n(Did you mean ${list}?)`);
}

function groupCommands(program: Command): void {
  for (const [heading, text] of Object.entries(helpGroups)) {
    const names = text.split(' ');
    for (const command of program.commands)
      if (names.includes(command.name())) command.helpGroup(heading);
  }
  const order = Object.values(helpGroups).join(' ').split(' ');
  // Commander lists groups and commands in the order of this array.
  (program.commands as Command[]).sort(
    (left, right) => order.indexOf(left.name()) - order.indexOf(right.name()),
  );
}

/** Reports a `--format` template that does not parse as a usage error. */
async function checkFormatOption(command: Command): Promise<void> {
  const { format } = command.opts<{ format?: string }>();
  if (format === undefined) return;
  const { checkFormat } = await import('./render/format.ts');
  try {
    checkFormat(format, command.name() === 'inspect' ? 'inspect' : 'list');
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    command.error(`error: --format: ${error.message}`);
  }
}

/**
 * The hidden command that the shell completion scripts call, with the command line to complete as
 * its arguments.
 */
const completeVerb = '__complete';

async function runProgram(
  program: Command,
  argv: readonly string[],
  ports: ProgramPorts,
): Promise<number> {
  if (argv.length === 0) {
    ports.out(program.helpInformation() + exitCodeHelp);
    return exitCodes.ok;
  }
  try {
    await program.parseAsync(argv, { from: 'user' });
    return exitCodes.ok;
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error;
    return error.exitCode === 0 ? exitCodes.ok : exitCodes.usage;
  }
}

async function complete(
  tree: CommandInfo,
  words: readonly string[],
  { out, run }: ProgramPorts,
): Promise<number> {
  const { runComplete } = await import('./commands/completion/completion.ts');
  await runComplete(tree, words, { out, run: (host, body) => run({ host }, body) });
  return exitCodes.ok;
}

/**
 * Decodes the command line for `program` with `decodeValue`. The command of a container stays as it
 * was typed, because a carriage return may be meant there, as for `tr -d`.
 * @throws ShoalError `invalidArgument` for an argument that is not UTF-8
 */
function decodeArguments(
  program: Command,
  argv: readonly string[],
  warn: (text: string) => void,
): readonly string[] {
  const decoded = argv.map((word, index) => decodeValue(`argument ${index + 1}`, word));
  program.hook('preAction', (_, command) => {
    const hasCommand = command.registeredArguments.at(-1)?.name() === 'command';
    const words = hasCommand ? (command.processedArgs.at(-1) as string[]) : [];
    const start = argv.length - words.length;
    words.splice(0, words.length, ...argv.slice(start));
    for (const [index, word] of argv.entries()) {
      if (!word.endsWith('\r')) continue;
      const effect = index < start ? 'is ignored' : 'the container gets';
      warn(`WARNING: argument ${index + 1} ends in a carriage return (CRLF), which ${effect}\n`);
    }
  });
  return decoded;
}
