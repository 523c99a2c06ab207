// Hands a command to the cluster in one request, and follows it.
import type { CommandRequest } from '../../../proto/http/stack-commands.ts';
import { hasStopMark, isKeptStopped } from '../../../proto/http/stop-start.ts';
import { printable } from '../../render/text.ts';
import type { TaskView } from '../../render/views.ts';
import { CliError, type CommandContext } from '../context.ts';
import { adviseOnOutage } from '../outage.ts';
import { askList, listNodes, listTasks } from '../resources.ts';
import { callRoute } from '../shoal-api.ts';
import { interruptionNote } from '../stacks/remove.ts';
import { checkWith, type Observation, waitFor } from '../waiter.ts';
import { awaitStop } from './await-stop.ts';
import type { FoundStack, StackService } from './find-stack.ts';

/** What a command waits for is shown only after this time. */
const silentMs = 15_000;
const takenOver = 'a later command or deploy has taken over its services';

type Wave = readonly StackService[];

export interface Command {
  readonly found: FoundStack;
  readonly verb: CommandRequest['Verb'];
  readonly waves: readonly Wave[];
  readonly flags: {
    readonly timeout?: number;
    readonly waitTimeout?: number;
    readonly volumes?: boolean;
  };
}

/** Returns a function to call for each wave in turn. It resolves once the wave has stopped, or was told to start. */
export async function beginCommand(
  context: CommandContext,
  { found: { name }, verb, waves, flags }: Command,
  signal: AbortSignal,
): Promise<(wave: Wave) => Promise<void>> {
  if (waves.length === 0) return () => Promise.resolve();
  const Waves = waves.map((wave) => wave.map(({ ID }) => ID));
  const body = { Verb: verb, Waves, StopSeconds: flags.timeout, Volumes: flags.volumes };
  const begun = await callRoute(
    context,
    'POST /shoal/stacks/:name/commands',
    { name, body },
    signal,
  ).catch(adviseOnOutage('The command may have started: see "shoal compose ps -a".'));
  context.err(interruptionNote(begun));
  return async (wave) => {
    const service = wave.map(({ ID }) => ID);
    const startMs = context.clock.nowMs();
    const observe = async (): Promise<Observation<string>> => {
      const { Commands, Services } = await callRoute(
        context,
        'GET /shoal/stacks/:name',
        { name },
        signal,
      );
      const {
        Pending = [],
        Removing = [],
        Message = '',
        Awaits,
        Error: result = '',
      } = Commands.find(({ ID }) => ID === begun.ID) ?? {};
      // Otherwise the caller would go on to remove what someone has just deployed or started.
      const isSpared = ({ ID }: StackService): boolean =>
        Waves.flat().includes(ID) && !Removing.includes(ID);
      if ((verb === 'down' || verb === 'remove') && result === '' && Services.some(isSpared))
        return { result: takenOver };
      if (!service.some((id) => Pending.includes(id))) {
        const stopped =
          verb === 'stop' ? await askList(context, '/services', { id: service }, signal) : [];
        return {
          result: result || (stopped.every((one) => hasStopMark(one?.Spec)) ? '' : takenOver),
        };
      }
      const isShown = Message !== '' && (Awaits || context.clock.nowMs() - startMs >= silentMs);
      return { result: undefined, lines: new Map(isShown ? [['', `waiting for ${Message}`]] : []) };
    };
    const error = await waitFor(
      context,
      { observe, advice: () => checkWith('compose ps -a') },
      signal,
    );
    if (error !== '')
      throw new CliError(
        `${printable(error)}\nThe command has ended early: see "shoal compose ps -a".`,
      );
    const unconfirmed = async (): Promise<readonly TaskView[]> => {
      const down = (await listNodes(context, signal)).filter(({ state }) => state === 'down');
      const tasks = down.length > 0 ? await listTasks(context, { service }, signal) : [];
      return tasks.filter(
        (task) => !isKeptStopped(task) && down.some(({ id }) => id === task.nodeId),
      );
    };
    if (verb === 'stop') await awaitStop(context, unconfirmed, signal);
  };
}
