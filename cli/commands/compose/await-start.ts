import type { ServiceCondition } from '../../../proto/http/conditions.ts';
import { hasReached, hasStopMark } from '../../../proto/http/stop-start.ts';
import { printable } from '../../render/text.ts';
import { CliError, type CommandContext } from '../context.ts';
import { getService, listTasks } from '../resources.ts';
import { callRoute } from '../shoal-api.ts';
import { checkWith, type Observation, waitFor } from '../waiter.ts';
import type { StackService } from './find-stack.ts';
import type { Sidecar } from './sidecars.ts';

/** What a service waits for is shown only after this time. */
const silentMs = 3000;

interface Start {
  readonly services: readonly StackService[];
  readonly goal: 'up' | 'ready';
  readonly untilMs: number;
  /** The sidecars that stay stopped. */
  readonly stopped: readonly Sidecar[];
}

/** Waits for services that were started outside a release. @throws CliError if one fails, is stopped, or is late */
export async function awaitServices(
  context: CommandContext,
  { services, goal, untilMs, stopped }: Start,
  signal: AbortSignal,
): Promise<void> {
  const startMs = context.clock.nowMs();
  const observe = async (): Promise<Observation<true>> => {
    const conditions = await callRoute(context, 'GET /shoal/conditions', { query: {} }, signal);
    const nowMs = context.clock.nowMs();
    const lines = new Map<string, string>();
    let result: true | undefined = true;
    for (const { ID, Name } of services) {
      const condition = conditions.find((one) => one.ID === ID);
      if (condition === undefined) throw new CliError(printable(`${Name} was removed`));
      const { State, Cause } = condition;
      if (Cause === 'scaled-to-zero' && hasStopMark((await getService(context, ID, signal))?.Spec))
        throw new CliError(
          printable(`a later command has stopped ${Name}: see "shoal compose ps -a"`),
        );
      if (hasReached(condition, goal)) continue;
      result = undefined;
      const advice = Cause === 'not-listening' ? sidecarAdvice(Name, stopped) : undefined;
      if (State === 'failed' || nowMs >= untilMs) {
        const what = State === 'failed' ? 'has failed' : 'is not ready in time';
        const why = await reasonOf(context, condition, signal);
        const next = advice ?? `see "shoal compose logs ${Name}"`;
        throw new CliError(printable(`${Name} ${what}: ${why}; ${next}`));
      }
      if (Cause !== 'monitoring' && nowMs - startMs >= silentMs)
        lines.set(
          ID,
          `${Name}: ${await reasonOf(context, condition, signal)}${advice ? `; ${advice}` : ''}`,
        );
    }
    return { result, lines };
  };
  await waitFor(context, { observe, advice: () => checkWith('compose ps -a') }, signal);
}

function sidecarAdvice(service: string, stopped: readonly Sidecar[]): string | undefined {
  const names = stopped.filter(({ target }) => target === service).map(({ name }) => name);
  if (names.length === 0) return undefined;
  const subject =
    names.length === 1 ? `sidecar ${names[0]} is` : `sidecars ${names.join(', ')} are`;
  return `its ${subject} stopped: run "shoal compose start ${names.join(' ')}"`;
}

async function reasonOf(
  context: CommandContext,
  { ID, TaskIDs, Cause }: ServiceCondition,
  signal: AbortSignal,
): Promise<string> {
  const tasks = await listTasks(context, { service: [ID] }, signal);
  const task = tasks.find(({ id }) => id === TaskIDs[0]);
  const { state, error = '', message = '', restarts, lastError } = task ?? {};
  // A container that has started again keeps its last error until it is healthy.
  if (state !== 'starting' || error === '' || error.includes(message))
    return error || message || Cause;
  const hasFailed = restarts === undefined || (lastError && error.startsWith(lastError));
  return hasFailed || Cause === 'restarting' ? `${message} (before: ${error})` : message;
}
