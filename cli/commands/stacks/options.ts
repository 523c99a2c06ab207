import type { OutputFlags } from '../context.ts';
import type { ServiceLogsFlags } from '../logs/logs.ts';
import type { ServicePsFlags } from '../service/ps.ts';
import type { MaintenanceFlags } from './maintenance.ts';
import type { DeployFlags } from './deploy.ts';
import type { StackRmFlags } from './remove.ts';
import { addComposeOptions } from '../compose/options.ts';
import { addImageOptions } from './image-options.ts';
import { addLogOptions } from '../service/spec-options.ts';
import type { CliCommand, RunBody } from '../../verbs.ts';
import type { RollbackFlags } from './stacks.ts';
import type { OutdatedFlags, StackUpdateFlags } from '../images/updates.ts';
import { inProjectFolder, loadDeployPorts, runOnProject } from '../compose/runner-options.ts';
import type { StackWaitFlags } from './wait.ts';

/** Adds `deploy`, `outdated` and the verbs of `stack`. */
export function addStackVerbs(program: CliCommand, run: RunBody): void {
  program
    .command('deploy')
    .description('build a Compose project and release it as a stack')
    .argument('[stack]', "name of the stack; else the project's")
    .fillLazily((deploy) => {
      addImageOptions(addReleaseOptions(addComposeOptions(deploy)))
        .option(
          '--expires <duration>',
          'make a new stack a preview: remove it and its new volumes this long after its last deploy',
        )
        .option('--checkpoint', "copy the stack's data first, and change nothing if that fails")
        .option('--no-checkpoint', 'take no checkpoint')
        .option('--data-from <stack>', "start a new, isolated stack on a copy of that stack's data")
        .option(
          '--at <id>',
          'with --data-from: a time, a snapshot, latest, before-N or replaced content',
        )
        .repeatableOption(
          '--service <name>',
          'with --data-from: only this service and its dependencies, without published ports (repeatable)',
        )
        .repeatableOption(
          '--allow <what>',
          'give such a copy visitors, outbound, networks, cron, backups or alerts (repeatable)',
        )
        .option('--prune', "remove the stack's services that the project no longer has")
        .option('--pull', "look every image's tag up again")
        .restoreOptions()
        .action(async (stack: string | undefined, flags: DeployFlags) => {
          const { runDeploy } = await import('./deploy.ts');
          const args = { ...(await loadDeployPorts()), stack, flags };
          const options = { ...flags, projectName: flags.projectName ?? stack };
          await runOnProject(run, options, (context, host, signal) =>
            runDeploy(context, { ...args, host }, signal),
          );
        });
    });
  program.group('stack', 'list, update, roll back and remove stacks', (stack) => {
    addReadVerbs(stack, inProjectFolder(run, 'reads'));
    addWaitVerb(stack, run);
    addWriteVerbs(stack, inProjectFolder(run, 'changes'));
    addMaintenanceVerb(stack, inProjectFolder(run, 'changes'));
  });
  program
    .command('outdated')
    .description('list the services whose tag now names another image, and newer tags')
    .argument('[stack]', 'name of the stack; else all')
    .option('--check', 'exit with 1 if an image is outdated or unknown')
    .jsonOption()
    .action(async (name: string | undefined, flags: OutdatedFlags) => {
      const { runOutdated } = await import('../images/updates.ts');
      const runInFolder = inProjectFolder(run, 'reads');
      await runInFolder((context, signal) => runOutdated(context, { stack: name, flags }, signal));
    });
}

function addReleaseOptions(command: CliCommand): CliCommand {
  return command
    .option('--plan', 'print the plan and change nothing')
    .option('-d, --detach', 'do not wait for the verdict')
    .option(
      '--timeout <duration>',
      'fail the release after this time (default 10m, plus grace periods and pulls)',
    )
    .yesOption()
    .acceptOption()
    .verboseOption()
    .jsonOption('print the verdict, or with --plan the plan, as JSON');
}

function addReadVerbs(stack: CliCommand, run: RunBody): void {
  stack
    .listCommand('list stacks with their latest release')
    .listOptions()
    .action(async (flags: OutputFlags) => {
      const { runStackLs } = await import('./stacks.ts');
      await run((context, signal) => runStackLs(context, flags, signal));
    });
  stack
    .command('ps')
    .description("list a stack's tasks")
    .argument('<stack>', 'name of the stack')
    .taskListOptions()
    .action(async (name: string, flags: ServicePsFlags) => {
      const { runStackPs } = await import('./stacks.ts');
      await run((context, signal) => runStackPs(context, { name, flags }, signal));
    });
  addLogOptions(stack.command('logs'))
    .description("show the logs of a stack's services, merged by time")
    .argument('[stack]', "name of the stack; else the project's")
    .argument('[service...]', 'names of its services; else all')
    .option('--until <time>', 'only lines up to this time, in the form of --since')
    .option('--grep <text>', 'only lines that contain this plain text, in any case')
    .option('--release <number>', 'only lines of this release, as "stack history" numbers them')
    .action(async (given: string | undefined, services: string[], flags: ServiceLogsFlags) => {
      const { runStackLogs } = await import('../logs/logs.ts');
      const { composeHost } = await import('../compose/platform/compose-host.ts');
      const { folderStack } = await import('./stack-name.ts');
      await run((context, signal) => {
        const name = given ?? folderStack(composeHost());
        return runStackLogs(context, { name, services, flags }, signal);
      });
    });
  stack
    .command('history')
    .description("list a stack's releases, newest first")
    .argument('<stack>', 'name of the stack')
    .listOptions()
    .action(async (name: string, flags: OutputFlags) => {
      const { runStackHistory } = await import('./stacks.ts');
      await run((context, signal) => runStackHistory(context, { name, flags }, signal));
    });
}

function addMaintenanceVerb(stack: CliCommand, run: RunBody): void {
  stack
    .command('maintenance')
    .description("make a stack's routes answer 503 with a page, or end that")
    .argument('<stack>', 'name of the stack')
    .argument('<state>', 'on or off')
    .repeatableOption('--allow <list>', 'addresses or CIDR ranges that are still served')
    .option('--message <text>', 'the text on the page')
    .option('--retry-after <duration>', 'when clients should try again (default 5m)')
    .action(async (name: string, state: string, flags: MaintenanceFlags) => {
      const { runStackMaintenance } = await import('./maintenance.ts');
      await run((context, signal) => runStackMaintenance(context, { name, state, flags }, signal));
    });
}

function addWaitVerb(stack: CliCommand, run: RunBody): void {
  addComposeOptions(stack.command('wait'))
    .description("follow the release in progress, or report the last; exits with a deploy's codes")
    .argument('[stack]', "name of the stack; else the project's")
    .verboseOption()
    .jsonOption('print the verdict as JSON')
    .action(async (name: string | undefined, flags: StackWaitFlags) => {
      const { runStackWait } = await import('./wait.ts');
      const options = { ...flags, projectName: flags.projectName ?? name };
      if (name !== undefined && !(flags.file ?? flags.envFile ?? flags.projectDirectory)) {
        const host = (await import('../compose/platform/compose-host.ts')).composeHost();
        const runInFolder = inProjectFolder(run, 'reads');
        return await runInFolder((context, signal) =>
          runStackWait(context, { stack: name, flags, host }, signal),
        );
      }
      await runOnProject(run, options, (context, host, signal) =>
        runStackWait(context, { stack: name, flags, host }, signal),
      );
    });
}

function addWriteVerbs(stack: CliCommand, run: RunBody): void {
  addReleaseOptions(stack.command('update'))
    .description("release the images that a stack's tags name now, and change nothing else")
    .argument('<stack>', 'name of the stack')
    .argument('[service...]', 'names of its services; else all')
    .option('--checkpoint', "copy the stack's data first, and change nothing if that fails")
    .option('--no-checkpoint', 'take no checkpoint')
    .action(async (name: string, services: string[], flags: StackUpdateFlags) => {
      const { runStackUpdate } = await import('../images/updates.ts');
      await run((context, signal) => runStackUpdate(context, { name, services, flags }, signal));
    });
  addReleaseOptions(stack.command('rollback'))
    .description('return to an earlier release, or roll back the one in progress')
    .argument('<stack>', 'name of the stack')
    .argument('[release]', 'number of the release; else the last one that succeeded before')
    .option('--data', 'also return the volumes to the checkpoint that a release has taken')
    .option('--before <release>', 'with --data: use the checkpoint from before this release')
    .option('--undo', 'with --data: bring back what the last such rollback has replaced')
    .action(async (name: string, to: string | undefined, flags: RollbackFlags) => {
      const { runStackRollback } = await import('./stacks.ts');
      await run((context, signal) => runStackRollback(context, { name, to, flags }, signal));
    });
  stack
    .command('keep')
    .description('make a preview an ordinary stack, which does not expire')
    .argument('<stack>', 'name of the stack')
    .action(async (name: string) => {
      const { runStackKeep } = await import('./previews.ts');
      await run((context, signal) => runStackKeep(context, name, signal));
    });
  stack
    .command('rm-checkpoint')
    .description('delete the checkpoint from before a release')
    .argument('<stack>', 'name of the stack')
    .argument('<release>', 'number of the release')
    .yesOption()
    .action(async (name: string, number: string, flags: StackRmFlags) => {
      const { runCheckpointRm } = await import('./remove.ts');
      await run((context, signal) => runCheckpointRm(context, { name, number, flags }, signal));
    });
  stack
    .removeCommand('remove a stack, and keep its volumes')
    .argument('<stack>', 'name of the stack')
    .option('--volumes', 'also delete its volumes with their data, and its kept logs')
    .yesOption()
    .action(async (name: string, flags: StackRmFlags) => {
      const { runStackRm } = await import('./remove.ts');
      await run((context, signal) => runStackRm(context, { name, flags }, signal));
    });
}
