import type { CommandContext } from '../context.ts';
import type { ExecFlags } from './exec.ts';
import type { CliCommand, RunBody } from '../../verbs.ts';

const targetText =
  "SERVICE for its first running task, SERVICE.SLOT or SERVICE.NODE; in a project's folder, the stack's prefix is optional";

async function onTarget(
  context: CommandContext,
  given: string,
  signal: AbortSignal,
  body: (target: string) => Promise<void>,
): Promise<void> {
  const host = (await import('../compose/platform/compose-host.ts')).folderHost();
  const { projectDisk: disk } = await import('../stacks/platform/project-disk.ts');
  const { projectTarget, withNearService } = await import('./project-target.ts');
  await body(await projectTarget(context, given, { host, disk }, signal)).catch(
    (error: unknown) => {
      throw withNearService(error, given, host);
    },
  );
}

/** Adds `exec` and `port-forward`. */
export function addExecVerb(program: CliCommand, run: RunBody): void {
  program
    .command('exec')
    .description("run a command in a task on any node; exits with the command's code")
    .argument('<service>', targetText)
    .argument('[command...]', 'an interactive sh by default')
    .option('-i, --interactive', 'send standard input to the command')
    .option('-t, --tty', 'give the command a terminal')
    .option('-u, --user <user>', 'run as NAME or UID[:GID]')
    .option('-w, --workdir <directory>', 'run in this directory')
    .repeatableOption('-e, --env <name=value>', 'set a variable; repeatable')
    .passThroughOptions()
    .action(async (given: string, words: string[], flags: ExecFlags) => {
      const { runExec } = await import('./exec.ts');
      const command = words[0] === '--' ? words.slice(1) : words;
      await run((context, signal) =>
        onTarget(context, given, signal, (target) =>
          runExec(context, { ...flags, target, command }, signal),
        ),
      );
    });
  program
    .command('port-forward')
    .description("reach a TCP port of a task from this machine's loopback address, until Ctrl-C")
    .argument('<service>', targetText)
    .argument('<port>', 'PORT of the task, LOCAL:PORT, or :PORT for a free local port')
    .action(async (given: string, ports: string) => {
      const { runPortForward } = await import('./port-forward.ts');
      const { listenOnLoopback: listen } = await import('./platform/loopback-listener.ts');
      await run((context, signal) =>
        onTarget(context, given, signal, (target) =>
          runPortForward(context, { target, ports, listen }, signal),
        ),
      );
    });
}
