/** `compose down`. */
import { HookLabel } from '../../../common/pure/labels/labels.ts';
import { shortList } from '../../../common/pure/text/phrases.ts';
import type { Stack } from '../../../proto/http/stacks.ts';
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';
import { inWaves, withDependencies } from '../../../proto/http/stop-start.ts';
import { pathVolumeName } from '../../compose/translate/names.ts';
import { printable } from '../../render/text.ts';
import type { TaskView } from '../../render/views.ts';
import { type CommandContext, usageError } from '../context.ts';
import { apiPath, askList, listServices, listTasks, unlessNotFound } from '../resources.ts';
import { removeKeptLogs, runStackRm, type StackRmFlags } from '../stacks/remove.ts';
import { awaitStop } from './await-stop.ts';
import { type ChangeArgs, findOwnStack } from './deployed.ts';
import { deployedOf } from './find-stack.ts';
import { knownDependencies, type StopFlags } from './lifecycle.ts';
import { beginCommand } from './command.ts';

/**
 * Removes the stack, or the named services with those that depend on them, and waits for the end of their tasks.
 * As under Compose, `--volumes` leaves what is mounted from a path of the project.
 */
export async function runComposeDown(
  context: CommandContext,
  args: ChangeArgs & { readonly flags: StackRmFlags & StopFlags },
  signal: AbortSignal,
): Promise<void> {
  const { services, flags } = args;
  if (services.length > 0 && flags.volumes === true)
    throw usageError(
      '--volumes needs the whole project: name no service, or use "shoal volume rm" afterwards',
    );
  const found = await findOwnStack(context, args, signal);
  const { name, stack } = found;
  if (stack === undefined) {
    context.err(`the stack ${printable(name)} is not deployed\n`);
    if (flags.volumes === true) await unlessNotFound(removeKeptLogs(context, name, signal));
    return;
  }
  const dependencies = knownDependencies(args);
  deployedOf(found, args);
  const going = stack.Services.filter(
    ({ Name }) =>
      services.length === 0 ||
      !withDependencies(dependencies, [Name]).isDisjointFrom(new Set(services)),
  );
  const waves = inWaves(dependencies, going).toReversed();
  using unlessRemoved = new DisposableStack();
  // The removal stops all at once, but a service may need its dependencies until it has ended.
  const prepare = async (): Promise<boolean> => {
    // A failed `pre_stop` shows only while its service exists.
    const label = [`${stackNamespaceLabel}=${name}`, HookLabel.pre_stop];
    const stopsAll =
      flags.timeout !== undefined || (await listServices(context, { label }, signal)).length > 0;
    const early = stopsAll ? waves : waves.slice(0, -1);
    if (early.length > 0)
      unlessRemoved.defer(() =>
        context.err(
          signal.aborted
            ? 'Note: the cluster goes on to remove the services; "shoal compose up -d" brings them back\n'
            : 'Note: the services that are left may be stopped; "shoal compose start" starts them\n',
        ),
      );
    const verb = services.length === 0 ? 'down' : 'remove';
    if (early.length === 0 && (verb === 'down' || going.length === 1)) return false;
    const finish = await beginCommand(context, { found, verb, waves, flags }, signal);
    for (const wave of early) await finish(wave);
    return true;
  };
  if (services.length === 0) {
    const spared = Object.keys(stack.PathClasses).map((path) => pathVolumeName(name, path));
    await runStackRm(context, { name, flags, spared, prepare }, signal);
    context.err(keptPathsNote(stack));
  } else {
    await prepare();
    for (const { ID, Name } of waves.flat()) {
      await context.api.call({ method: 'DELETE', path: apiPath('services', ID) }, signal);
      context.out(`removed service ${printable(Name)}\n`);
    }
  }
  unlessRemoved.move();
  await awaitStop(context, () => tasksOfRemoved(context, name, signal), signal);
}

/** Instructions for a reset often continue with `rm -rf data`. */
function keptPathsNote({ Name, PathClasses }: Stack): string {
  const paths = Object.keys(PathClasses).filter((path) => PathClasses[path] === 'data');
  if (paths.length === 0) return '';
  const note = `Note: the cluster keeps the data of ${shortList(paths)}, also if you delete it here; "shoal stack rm --volumes ${Name}" deletes all of the stack's data`;
  return `${printable(note)}\n`;
}

async function tasksOfRemoved(
  context: CommandContext,
  stack: string,
  signal: AbortSignal,
): Promise<readonly TaskView[]> {
  const filters = { label: [`${stackNamespaceLabel}=${stack}`] };
  const tasks = await listTasks(context, filters, signal);
  const services = await askList(context, '/services', filters, signal);
  return tasks.filter(({ serviceId }) => !services.some((one) => one?.ID === serviceId));
}
