// Connects the user's streams to a one-off, and gets its exit code.
import type { OneOffCreated, OneOffStatus } from '../../../proto/http/one-offs.ts';
import { printable } from '../../render/text.ts';
import { CliError, type CommandContext, exitCodes } from '../context.ts';
import { jsonLines } from '../images/build/engine.ts';
import { apiPath } from '../resources.ts';
import { routeRequest } from '../shoal-api.ts';
import { followSize, printFrames } from '../task/exec.ts';
import { deadlines } from '../../deadlines.ts';

interface OneOff extends OneOffCreated {
  readonly tty: boolean;
  readonly hasInput: boolean;
  readonly isQuiet: boolean;
}

type Until = (...states: readonly OneOffStatus['State'][]) => Promise<OneOffStatus>;

/** What a one-off waits for is shown only after this time. */
const silentMs = 500;

/** Prints the name of a detached one-off once it has started. */
export async function awaitStart(
  context: CommandContext,
  oneOff: OneOff,
  signal: AbortSignal,
): Promise<void> {
  using request = new Request();
  await using until = await follow(context, oneOff, AbortSignal.any([signal, request.signal]));
  const status = await until('started', 'ended');
  if (status.State === 'ended' && status.ExitCode === undefined) throw failure(oneOff, status);
  context.out(`${oneOff.Name}\n`);
}

/** Calls `work` with the one-off's container, without starting it. */
export async function holdOneOff(
  context: CommandContext,
  oneOff: OneOff,
  work: (container: string) => Promise<void>,
  signal: AbortSignal,
): Promise<void> {
  using request = new Request();
  await using until = await follow(context, oneOff, AbortSignal.any([signal, request.signal]));
  const status = await until('created', 'ended');
  if (status.State === 'ended') throw failure(oneOff, status);
  await work(status.Container ?? '');
}

/** The first Ctrl-C goes to the command. The manager removes the one-off when the requests end. */
export async function attachOneOff(
  context: CommandContext,
  oneOff: OneOff,
  interrupt: AbortSignal,
): Promise<void> {
  const { api, terminal, sinks, clock } = context;
  const { tty, hasInput } = oneOff;
  using request = new Request();
  const { signal } = request;
  let onInterrupt = (): void => request.abort(interrupt.reason);
  interrupt.addEventListener('abort', () => onInterrupt(), { once: true });
  interrupt.throwIfAborted();
  await using until = await follow(context, oneOff, signal);
  const created = await until('created', 'ended');
  if (created.State === 'ended') throw failure(oneOff, created);
  const { TaskID: id = '', Container = '' } = created;
  using input = hasInput ? terminal.openInput({ isRaw: tty }) : undefined;
  const start = routeRequest('POST /shoal/one-offs/tasks/:id/start', { id });
  const output = await api.attach(start, input?.bytes, signal);
  const kill = { method: 'POST', path: apiPath('containers', Container, 'kill') } as const;
  onInterrupt = () =>
    void api
      .call({ ...kill, query: { signal: 'INT' } }, signal)
      .catch(() => request.abort(interrupt.reason));
  using sizes = new DisposableStack();
  const ended = until('started', 'ended').then((status) => {
    if (status.State === 'ended') return status;
    if (tty && !sizes.disposed) sizes.use(followSize(context, ['containers', Container], signal));
    return until('ended');
  });
  const print = async (): Promise<void> => {
    if (tty) for await (const bytes of output) await sinks.out.write(bytes);
    else await printFrames(context, output);
  };
  const printed = print();
  const lost = async (): Promise<never> => {
    await printed;
    await clock.sleep(deadlines.exitCodeMs, signal);
    throw new CliError(`the connection to ${oneOff.Name} has ended, so its command is stopped`);
  };
  const status = await Promise.race([ended, lost()]);
  if (status.ExitCode === undefined) throw failure(oneOff, status);
  await printed;
  if (status.ExitCode !== exitCodes.ok) throw new CliError('', status.ExitCode);
}

/** Returns a function that reads the one-off's statuses up to one of the given states. */
async function follow(
  context: CommandContext,
  { ID: id, Name, isQuiet }: OneOff,
  signal: AbortSignal,
): Promise<Until & AsyncDisposable> {
  const request = routeRequest('POST /shoal/one-offs/:id/follow', { id });
  const lines = jsonLines(await context.api.stream(request, signal));
  let waitsFor = '';
  let shown = '';
  const show = async (): Promise<void> => {
    await context.clock.sleep(silentMs, signal);
    if (waitsFor !== '' && waitsFor !== shown) context.err(`${Name}: ${printable(waitsFor)}\n`);
    shown = waitsFor;
  };
  let isIdle = true;
  const until: Until = async (...states) => {
    isIdle = false;
    for (let line = await lines.next(); line.done !== true; line = await lines.next()) {
      const status = line.value as OneOffStatus;
      waitsFor = status.State === 'waiting' && !isQuiet ? status.Message : '';
      isIdle = states.includes(status.State);
      if (isIdle) return status;
      if (waitsFor !== '') show().catch(() => undefined);
    }
    throw new CliError(`the connection to the manager has ended before ${Name}`);
  };
  // Aborting a response that has arrived whole would raise an error on its idle socket. A pending read ends only by the abort.
  const close = async (): Promise<void> => {
    if (isIdle) await lines.return(undefined);
  };
  return Object.assign(until, { [Symbol.asyncDispose]: close });
}

function failure({ Name }: OneOff, { Message }: OneOffStatus): CliError {
  return new CliError(`${Name} has failed: ${printable(Message)}`);
}

/** Ends its requests at the end of the scope. */
class Request extends AbortController implements Disposable {
  [Symbol.dispose](): void {
    this.abort();
  }
}
