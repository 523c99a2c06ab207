/** `compose exec` and `cp`. */
import { isKeptStopped } from '../../../proto/http/stop-start.ts';
import { printable } from '../../render/text.ts';
import { CliError, type CommandContext, DaemonError, usageError } from '../context.ts';
import { apiPath, listTasks } from '../resources.ts';
import { parseCount } from '../service/spec/quantities.ts';
import type { DeployArgs } from '../stacks/deploy.ts';
import { type ExecFlags, runExec } from '../task/exec.ts';
import { findStack, type ProjectArgs, serviceOf } from './find-stack.ts';
import { containerName } from './inspect.ts';
import type { TaskView } from '../../render/views.ts';

interface ReplicaArgs extends ProjectArgs {
  readonly service: string;
  readonly index: string | undefined;
  /** Also the containers that `compose stop` has kept. */
  readonly withStopped?: boolean;
}

/** The containers of a service's running tasks, by slot. @throws CliError if there is none */
async function runningContainers(
  context: CommandContext,
  args: ReplicaArgs,
  signal: AbortSignal,
): Promise<readonly [string, ...string[]]> {
  const slot = parseCount('--index', args.index ?? '0', Number.MAX_SAFE_INTEGER);
  const service = serviceOf(await findStack(context, args, signal), args.service);
  const [first, ...others] = (await listTasks(context, { service: [service.ID] }, signal))
    .filter((task) => runs(task) || (args.withStopped === true && isKeptStopped(task)))
    .filter((task) => slot === 0 || task.slot === slot)
    .toSorted(
      (a, b) => Number(b.state === 'running') - Number(a.state === 'running') || a.slot - b.slot,
    )
    .map((task) => containerName(service, task));
  if (first !== undefined) return [first, ...others];
  const what = slot === 0 ? 'is not running' : `has no running replica ${slot}`;
  throw new CliError(printable(`service "${service.Name}" ${what}; see "shoal compose ps -a"`));
}

/** As under Compose, a container counts before it is healthy. */
function runs({ state, desiredState }: TaskView): boolean {
  const hasProcess = state === 'running' || state === 'starting';
  return hasProcess && ['running', 'complete'].includes(desiredState);
}

export interface ComposeExecFlags extends ExecFlags {
  readonly index?: string;
  /** False for `--no-TTY`, the older spelling of `--no-tty`. */
  readonly TTY?: boolean;
}

/** Unlike `shoal exec`, it always sends standard input, and gives the command a terminal if the user has one. */
export async function runComposeExec(
  context: CommandContext,
  args: ProjectArgs & {
    readonly service: string;
    readonly command: readonly string[];
    readonly flags: ComposeExecFlags;
  },
  signal: AbortSignal,
): Promise<void> {
  const { flags, command } = args;
  const [target] = await runningContainers(context, { ...args, index: flags.index }, signal);
  const hasTerminal = context.terminal.isInteractive() && context.sinks.out.isTerminal;
  const interactive = flags.detach !== true;
  const tty = interactive && hasTerminal && flags.tty !== false && flags.TTY !== false;
  await runExec(context, { ...flags, interactive, tty, target, command }, signal);
}

/** The client's side of a copy. Methods throw `CliError`s that name the path. */
export interface CopyHost {
  /** A tar archive with the file or directory at `path`, under `name`. */
  pack(path: string, name: string): AsyncIterable<Uint8Array>;
  /** Puts the archive's only top-level entry at `path`, or into it if that is a directory. With `isContent` it is always `path` itself. */
  unpack(archive: AsyncIterable<Uint8Array>, path: string, isContent: boolean): Promise<void>;
}

interface CpArgs extends ProjectArgs, Pick<DeployArgs, 'disk' | 'archives' | 'docker'> {
  readonly source: string;
  readonly target: string;
  readonly files: CopyHost;
  readonly flags: { readonly index?: string };
}

/** Copies out of the first replica, or into every replica. */
export async function runComposeCp(
  context: CommandContext,
  args: CpArgs,
  signal: AbortSignal,
): Promise<void> {
  const from = splitPlace(args.source);
  const to = splitPlace(args.target);
  const service = from.service ?? to.service;
  if (service === undefined || (from.service !== undefined && to.service !== undefined))
    throw usageError('one of the two paths must be SERVICE:PATH, and the other a local path');
  if (from.path === '' || to.path === '') throw usageError('a path is empty');
  const replica = { ...args, service, index: args.flags.index, withStopped: true };
  if (from.service === undefined) {
    for (const container of await runningContainers(context, replica, signal))
      await copyIn(context, { container, files: args.files, from: from.path, to: to.path }, signal);
    return;
  }
  const copyOut = async (container: string): Promise<void> => {
    const path = apiPath('containers', container, 'archive');
    const query = { path: from.path.replace(/\/\.$/, '/') };
    const archive = await context.api.stream({ method: 'GET', path, query }, signal);
    if (to.path === '-') for await (const bytes of archive) await context.sinks.out.write(bytes);
    else await args.files.unpack(archive, to.path, from.path.endsWith('/.'));
  };
  if (replica.index !== undefined || !(await isIdle(context, replica, signal)))
    return await copyOut((await runningContainers(context, replica, signal))[0]);
  context.err(
    `${printable(service)} does not run: copying from a new container with its volumes\n`,
  );
  await (await import('./run.ts')).withIdleOneOff(context, replica, copyOut, signal);
}

/** True if the stack exists, and the service has ended, or has only run as a one-off. */
async function isIdle(
  context: CommandContext,
  args: ReplicaArgs,
  signal: AbortSignal,
): Promise<boolean> {
  const { stack } = await findStack(context, args, signal);
  if (stack === undefined) return false;
  const id = stack.Services.find(({ Name }) => Name === args.service)?.ID;
  const tasks = id === undefined ? [] : await listTasks(context, { service: [id] }, signal);
  return !tasks.some((task) => runs(task) || isKeptStopped(task));
}

/** As in `docker cp`, a local path with a colon starts with `/` or `.`. */
function splitPlace(word: string): { readonly service: string | undefined; readonly path: string } {
  const [, service, path = word] = /^([^./:][^/:]*):(.*)$/s.exec(word) ?? [];
  return { service, path };
}

interface Upload {
  readonly container: string;
  readonly files: CopyHost;
  readonly from: string;
  readonly to: string;
}

async function copyIn(
  context: CommandContext,
  { container, files, from, to }: Upload,
  signal: AbortSignal,
): Promise<void> {
  if (from === '-')
    throw usageError(
      '"compose cp" reads no archive from standard input: use "shoal compose exec -T SERVICE tar -x"',
    );
  const path = apiPath('containers', container, 'archive');
  const isInto = await isDirectory(context, path, to, signal);
  if (!isInto && to.endsWith('/'))
    throw new CliError(printable(`the container has no directory ${to}`));
  const baseOf = (text: string): string => text.replace(/\/+$/, '').split('/').at(-1) ?? '';
  const directory = isInto ? to : to.slice(0, to.lastIndexOf('/') + 1) || '/';
  const query = { path: directory, noOverwriteDirNonDir: 'true' };
  const upload = files.pack(from, baseOf(isInto ? from : to));
  await context.api.call({ method: 'PUT', path, query, upload, isSlow: true }, signal);
}

/** The engine refuses to archive `PATH/.` unless the path is a directory. */
async function isDirectory(
  context: CommandContext,
  path: string,
  target: string,
  signal: AbortSignal,
): Promise<boolean> {
  try {
    const archive = await context.api.stream(
      { method: 'GET', path, query: { path: `${target}/.` } },
      signal,
    );
    const pieces = archive[Symbol.asyncIterator]();
    await pieces.next();
    await pieces.return?.();
    return true;
  } catch (error) {
    if (error instanceof DaemonError && [400, 404, 500].includes(error.status)) return false;
    throw error;
  }
}
