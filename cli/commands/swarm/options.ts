import { Argument, Option } from 'commander';

import { defaultListenAddress } from '../../../common/pure/net/node-address.ts';
import type { CaFlags } from './ca.ts';
import { onOwnNode, usageError } from '../context.ts';
import type { InitFlags } from './init.ts';
import type { JoinTokenFlags } from './join-token.ts';
import type { JoinFlags } from './join.ts';
import type { UnlockKeyFlags } from './unlock.ts';
import type { Shell } from '../completion/render/completion-scripts.ts';
import type { CliCommand, RunBody } from '../../verbs.ts';

/** Adds the verbs about this node and its swarm. */
export function addSwarmVerbs(program: CliCommand, run: RunBody): void {
  addDaemon(program);
  addInit(program, run);
  addJoin(program, run);
  addJoinToken(program, run);
  addUnlock(program, run);
  addCa(program, run);
  program
    .command('leave')
    .description('leave the swarm')
    .option('-f, --force', 'leave even as a manager; the last manager erases the swarm')
    .action(async (flags: { force?: boolean }) => {
      const { runLeave } = await import('./leave.ts');
      await run((context, signal) => runLeave(onOwnNode(context), flags, signal));
    });
  program
    .command('status')
    .description('show this node, its swarm, the services and what is wrong')
    .option('--all', 'list every service, and the effects of each problem in full')
    .option('--check', 'exit with 1 if there is a problem')
    .jsonOption()
    .action(async (flags: { all?: boolean; check?: boolean; json?: boolean }) => {
      const { runStatus } = await import('./status.ts');
      await run((context, signal) => runStatus(context, flags, signal));
    });
  program
    .command('doctor')
    .description(
      'check ports, MTU, clocks and hosts of all nodes, and say how to fix what is wrong',
    )
    .jsonOption('print the report as JSON')
    .action(async (flags: { json?: boolean }) => {
      const { runDoctor } = await import('./doctor.ts');
      await run((context, signal) => runDoctor(context, flags, signal));
    });
}

/** Registers `daemon` only so that help lists it. The launcher script starts the daemon itself. */
function addDaemon(program: CliCommand): void {
  program
    .command('daemon')
    .description('run this machine as a node')
    .addHelpText('after', '\nRun "shoal daemon --help" on the server for its options.')
    .helpOption(false)
    .allowUnknownOption()
    .allowExcessArguments()
    .action(() => {
      throw usageError('"daemon" must be the first word: shoal daemon --help');
    });
}

function addInit(program: CliCommand, run: RunBody): void {
  const init = program
    .command('init')
    .description('start a swarm with this node as its first manager')
    .option('--name <name>', "name of the cluster (default: the context's, or else the host name)");
  addAddressOptions(init)
    .option('--data-path-port <port>', 'UDP port for overlay traffic on all nodes (default 4789)')
    .repeatableOption('--default-addr-pool <cidr>', 'addresses for networks (repeatable)')
    .option('--cert-expiry <duration>', 'lifetime of node certificates (default 2160h)')
    .option('--task-history-limit <count>', 'ended tasks to keep of each slot (default 5)')
    .choiceOption('--rotate-logs <services>', 'whose container logs rotate (default stacks)', [
      'stacks',
      'all',
      'none',
    ])
    .option(
      '--encrypt',
      'encrypt traffic between nodes with WireGuard (default on a public address)',
    )
    .option('--no-encrypt', 'send traffic between nodes in clear, even on a public address')
    .option('--autolock', 'encrypt the keys of managers: a restarted manager needs the unlock key')
    .option('--force-new-cluster', 'recover from a lost quorum, with this node as the only manager')
    .addOption(availabilityOption())
    .action(async (flags: InitFlags) => {
      const { runInit } = await import('./init.ts');
      await run((context, signal) => runInit(context, flags, signal));
    });
}

/** Adds the addresses that a node gets when it enters a cluster. */
export function addAddressOptions(command: CliCommand): CliCommand {
  const listenHelp = 'address that the manager listens on; the port after it is used too';
  const dataPathHelp = 'address or interface for overlay traffic (default: the advertised address)';
  return command
    .option('--advertise-addr <address>', 'address (with optional port) that other nodes use')
    .option('--listen-addr <address>', listenHelp, defaultListenAddress)
    .option('--data-path-addr <address>', dataPathHelp);
}

export function availabilityOption(): Option {
  const states = ['active', 'pause', 'drain'];
  return new Option('--availability <state>', 'whether this node takes tasks')
    .choices(states)
    .default('active');
}

function addJoin(program: CliCommand, run: RunBody): void {
  const join = program
    .command('join')
    .description('join a swarm as a worker or a manager, depending on the token')
    .argument('<manager...>', 'addresses of managers, tried in turn, such as 10.0.0.1:2377')
    .requiredOption('--token <token>', 'what "shoal join-token" prints on a manager');
  addAddressOptions(join)
    .addOption(availabilityOption())
    .action(async (managers: string[], flags: JoinFlags) => {
      const { runJoin } = await import('./join.ts');
      await run((context, signal) => runJoin(onOwnNode(context), { managers, flags }, signal));
    });
}

function addCa(program: CliCommand, run: RunBody): void {
  program
    .command('ca')
    .description('print or rotate the root CA, or change how certificates are renewed')
    .option('--rotate', 'replace the root, all node certificates and both join tokens')
    .option('--ca-cert <file>', 'with --rotate: the new root certificate (default: generate one)')
    .option('--ca-key <file>', 'with --rotate: the key of --ca-cert')
    .option('--cert-expiry <duration>', 'lifetime of node certificates, at least 1h')
    .choiceOption(
      '--renew-expired <rule>',
      'whether nodes may renew a certificate that is no longer valid',
      ['allow', 'forbid'],
    )
    .option('-d, --detach', 'do not wait for the rotation')
    .option('-q, --quiet', 'print no progress')
    .action(async (flags: CaFlags) => {
      const { runCa } = await import('./ca.ts');
      await run((context, signal) => runCa(context, flags, signal));
    });
}

function addJoinToken(program: CliCommand, run: RunBody): void {
  program
    .command('join-token')
    .description('print the command that joins a node to the swarm')
    .addArgument(new Argument('<role>', 'as what').choices(['worker', 'manager']))
    .option('-q, --quiet', 'print the token only')
    .option('--rotate', 'replace the token first; nodes that have joined stay')
    .action(async (role: 'worker' | 'manager', flags: JoinTokenFlags) => {
      const { runJoinToken } = await import('./join-token.ts');
      await run((context, signal) => runJoinToken(context, { role, flags }, signal));
    });
}

function addUnlock(program: CliCommand, run: RunBody): void {
  program
    .command('unlock')
    .description('unlock this manager after a restart, with the key from standard input')
    .action(async () => {
      const { runUnlock } = await import('./unlock.ts');
      await run((context, signal) => runUnlock(onOwnNode(context), signal));
    });
  program
    .command('unlock-key')
    .description('print the key that unlocks restarted managers')
    .option('-q, --quiet', 'print the key only')
    .option('--rotate', 'replace the key first')
    .action(async (flags: UnlockKeyFlags) => {
      const { runUnlockKey } = await import('./unlock.ts');
      await run((context, signal) => runUnlockKey(context, flags, signal));
    });
}

/** Adds the `completion` command, which prints a shell completion script. */
export function addCompletionVerb(program: CliCommand, out: (text: string) => void): void {
  program
    .command('completion')
    .description('print the script that completes command lines in a shell')
    .addArgument(new Argument('<shell>', 'the shell').choices(['bash', 'zsh', 'fish']))
    .addHelpText(
      'after',
      `
Try it, or keep it:
  bash  source <(shoal completion bash)
        shoal completion bash > /etc/bash_completion.d/shoal
  zsh   source <(shoal completion zsh)   # after compinit
        shoal completion zsh > "\${fpath[1]}/_shoal"
  fish  shoal completion fish | source
        shoal completion fish > ~/.config/fish/completions/shoal.fish
`,
    )
    .action(async (shell: Shell) => {
      const { completionScript } = await import('../completion/render/completion-scripts.ts');
      out(completionScript(shell));
    });
}
