import { ComposeLabel } from '../../../common/pure/labels/labels.ts';
import { limits } from '../../../common/pure/limits.ts';
import { LogFrames } from '../../../common/pure/logs/log-frames.ts';
import type { Service } from '../../../proto/http/docker-objects.ts';
import type { Created, Exec } from '../../../proto/http/docker-responses.ts';
import type { Sparse } from '../../../proto/http/sparse.ts';
import { printable } from '../../render/text.ts';
import { CliError, type CommandContext, exitCodes, usageError } from '../context.ts';
import { apiPath, askList, getService, isNotFound, listTasks } from '../resources.ts';

export interface ExecFlags {
  readonly detach?: boolean;
  readonly interactive?: boolean;
  readonly tty?: boolean;
  readonly user?: string;
  readonly workdir?: string;
  readonly env?: readonly string[];
}

interface ExecOptions extends ExecFlags {
  readonly target: string;
  readonly command: readonly string[];
}

/** The engine may end an exec's output a moment before it stores the exit code. */
const exitPolls = 100;
const exitPollMs = 10;
const resizeRetryMs = 50;

/** `shoal exec`. @throws CliError with the command's exit code, unless that is 0 */
export async function runExec(
  context: CommandContext,
  options: ExecOptions,
  signal: AbortSignal,
): Promise<void> {
  const { api, terminal } = context;
  const isShell = options.command.length === 0;
  const isAttached = options.detach !== true;
  const hasInput = options.interactive ?? isShell;
  const tty = options.tty ?? (isShell && terminal.isInteractive());
  if (tty && hasInput && !terminal.isInteractive())
    throw usageError('standard input is not a terminal; leave out --tty');
  if (!hasInput && isAttached && terminal.isRedirected?.() === true)
    context.err('WARNING: the command does not get standard input; pass -i to send it\n');
  const container = await containerOf(context, options.target, signal);
  const body = {
    Cmd: isShell ? ['sh'] : options.command,
    Env: (options.env ?? []).flatMap((entry) => variableOf(context, entry)),
    User: options.user ?? '',
    WorkingDir: options.workdir ?? '',
    Tty: tty,
    AttachStdin: hasInput,
    AttachStdout: isAttached,
    AttachStderr: isAttached,
  };
  const path = apiPath('containers', container, 'exec');
  const id =
    ((await api.call({ method: 'POST', path, body }, signal)) as Sparse<Created>)?.Id ?? '';
  if (!isAttached) {
    await api.call(
      { method: 'POST', path: apiPath('exec', id, 'start'), body: { Detach: true } },
      signal,
    );
    return;
  }
  {
    using input = hasInput ? terminal.openInput({ isRaw: tty }) : undefined;
    const start = {
      method: 'POST',
      path: apiPath('exec', id, 'start'),
      body: { Tty: tty },
    } as const;
    const output = await api.attach(start, input?.bytes, signal);
    using _ = tty ? followSize(context, ['exec', id], signal) : undefined;
    if (tty) for await (const bytes of output) await context.sinks.out.write(bytes);
    else await printFrames(context, output);
  }
  const code = await exitCodeOf(context, id, signal);
  if (code !== exitCodes.ok) throw new CliError('', code);
}

/** The daemon resolves `SERVICE.SLOT` itself. A service's name cannot contain a dot. */
async function containerOf(
  context: CommandContext,
  target: string,
  signal: AbortSignal,
): Promise<string> {
  if (target.includes('.')) return target;
  if (target === '') throw usageError('the name of the service is empty');
  const service = await serviceOf(context, target, signal);
  const name = service?.Spec?.Name ?? '';
  const filters = { service: [service?.ID ?? ''] };
  const [task] = (await listTasks(context, filters, signal))
    .filter(
      ({ state, desiredState }) =>
        state === 'running' && ['running', 'complete'].includes(desiredState),
    )
    .toSorted((a, b) => a.slot - b.slot);
  if (task !== undefined) return `${name}.${task.slot || task.nodeId}.${task.id}`;
  throw new CliError(`service ${name} has no running task; "shoal explain ${name}" says why`);
}

/** Finds a service by its name or id, or else by its Compose `container_name`. */
async function serviceOf(
  context: CommandContext,
  target: string,
  signal: AbortSignal,
): Promise<Sparse<Service>> {
  try {
    return await getService(context, target, signal);
  } catch (error) {
    if (!isNotFound(error)) throw error;
    const label = [`${ComposeLabel.containerName}=${target}`];
    const services = await askList(context, '/services', { label }, signal);
    if (services.length === 0) throw error;
    if (services.length === 1) return services[0];
    const names = services.map((service) => service?.Spec?.Name ?? '').toSorted();
    throw new CliError(
      `several services have the container name ${target}: use ${names.join(' or ')}`,
    );
  }
}

/** A name without a value takes it from the caller's environment, as `docker exec` does. */
function variableOf(context: CommandContext, entry: string): readonly string[] {
  if (entry.includes('=')) return [entry];
  const value = context.variable(entry);
  return value === undefined ? [] : [`${entry}=${value}`];
}

export function followSize(
  { api, terminal, clock }: CommandContext,
  [kind, id]: readonly [kind: 'exec' | 'containers', id: string],
  signal: AbortSignal,
): Disposable {
  return terminal.watchSize((rows, columns) => {
    const query = { h: String(rows), w: String(columns) };
    const resize = (): Promise<unknown> =>
      api.call({ method: 'POST', path: apiPath(kind, id, 'resize'), query }, signal);
    // The engine refuses while the process starts, and after it has ended.
    resize()
      .catch(() => clock.sleep(resizeRetryMs, signal).then(resize))
      .catch(() => undefined);
  });
}

export async function printFrames(
  { sinks }: CommandContext,
  output: AsyncIterable<Uint8Array>,
): Promise<void> {
  const parser = new LogFrames(limits.clientAnswerBytes);
  for await (const piece of output) {
    const frames = parser.push(piece);
    if (frames === undefined) throw new CliError('the output of the command is malformed');
    for (const { source, bytes } of frames) {
      if (source === 'failure') throw new CliError(printable(new TextDecoder().decode(bytes)));
      await (source === 'stdout' ? sinks.out : sinks.err).write(bytes);
    }
  }
}

async function exitCodeOf(
  { api, clock }: CommandContext,
  id: string,
  signal: AbortSignal,
): Promise<number> {
  for (let poll = 0; poll < exitPolls; poll += 1) {
    const path = apiPath('exec', id, 'json');
    const exec = (await api.call({ method: 'GET', path }, signal)) as Sparse<Exec>;
    if (exec?.Running !== true) return exec?.ExitCode ?? exitCodes.failed;
    await clock.sleep(exitPollMs, signal);
  }
  throw new CliError('the connection to the command has ended, but the command still runs');
}
