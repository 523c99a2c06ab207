import { randomUUID } from 'node:crypto';

import type { Clock } from '../../../common/ports/clock.ts';
import type { NodeControl } from '../../../proto/ports/node-control.ts';
import type { TaskContainer } from '../../../proto/ports/task-container-api.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { awaitWithin, withDeadline } from '../../../common/run/deadline.ts';
import type { JsonObject } from '../../../common/pure/text/json.ts';
import { unlessCode } from '../../../common/run/failures.ts';
import type { TerminalEnd, TerminalSize } from '../../../proto/http/terminal.ts';
import { requireRole } from '../../../manager/access/roles/require-role.ts';
import { joinExecId, splitExecId } from '../../httpapi/containers/exec-id.ts';
import { containerOperations, type OperationName } from '../../httpapi/containers/operations.ts';
import { requireReachable } from '../../httpapi/containers/resolve.ts';
import type { Caller, Handler, RawInput, Response } from '../../httpapi/http.ts';
import { parseObject } from '../../httpapi/shapes/container-networks.ts';
import { deadlines } from '../../deadlines.ts';

/** How long the managers may take to learn that a killed process belonged to a task that stopped. */
const stopNoticeMs = 1500;
/** A terminal discards the input that waits when it gets Ctrl+C, and so does a program that handles it. */
const keyPauseMs = 500;

const defaultCommand = ['sh', '-c', 'command -v bash >/dev/null && exec bash; exec sh'];

/**
 * The engine neither ends an exec whose client is gone, nor can it signal one. This script finds the process that has the marker `$1` in its
 * environment and no parent in the container. It sends SIGHUP, as a closed terminal does, and SIGKILL 3 s later. Without a `sleep` it does not wait.
 */
const hangUpScript = `
marker=$1
for dir in /proc/[0-9]*; do
  read -r stat <$dir/stat || continue
  set -- \${stat##*) }
  [ "$2" = 0 ] || continue
  all=; while read -r line || [ -n "$line" ]; do all=$all$line; done <$dir/environ
  case $all in *"$marker"*) ;; *) continue ;; esac
  pid=\${dir#/proc/}
  kill -HUP $pid
  for _ in 1 2 3; do sleep 1; [ -d $dir ] || exit 0; done
  kill -KILL $pid
  exit 0
done
exit 1`;

/** Ctrl+C and Ctrl+D. */
const quitKeys = [3, 4];

export interface TaskShellParts {
  readonly handler: Handler;
  readonly control: NodeControl;
  readonly clock: Clock;
}

export interface Attached {
  readonly id: string;
  readonly output: AsyncIterable<Uint8Array>;
  readonly input: RawInput;
}

/**
 * A process with a terminal in a task. It makes the requests of `docker exec -it` in the caller's name, so the API's role checks and its
 * timeline record apply. Methods throw `ShoalError` with a message for the user.
 */
export class TaskShell implements Disposable {
  readonly #parts: TaskShellParts;
  readonly #caller: Caller;
  readonly #task: TaskContainer;
  readonly #marker = `SHOAL_TERMINAL=${randomUUID()}`;
  readonly #closed = new AbortController();
  #program = '';

  constructor(parts: TaskShellParts, caller: Caller, taskId: string) {
    requireRole(caller, containerOperations.execCreate.role, 'a shell in a task');
    const container = parts.control.cluster().containers.ofTask(taskId);
    if (container === undefined) throw new ShoalError('notFound', 'the task no longer exists');
    requireReachable({ container }, 'execCreate', '');
    this.#parts = parts;
    this.#caller = caller;
    this.#task = container;
  }

  /** An empty command starts bash, or sh. */
  async start(command: readonly string[]): Promise<Attached> {
    const Cmd = command.length > 0 ? command : defaultCommand;
    this.#program = Cmd[0] ?? '';
    const Env = ['TERM=xterm-256color', this.#marker];
    return await this.#exec(this.#caller, { Cmd, Env, AttachStdin: true });
  }

  /** The engine responds once the process has started. */
  async resize({ id }: Attached, { Rows, Columns }: TerminalSize): Promise<void> {
    await this.#json('execResize', id, { query: `h=${Rows}&w=${Columns}` });
  }

  /** Says why the output has ended. */
  async outcome({ id }: Attached): Promise<TerminalEnd> {
    const stopped = { Ended: `task ${this.#task.name} has stopped` };
    const exec = await unlessCode('notFound', this.#json('execInspect', id));
    if (exec === undefined) return stopped;
    const { ExitCode, Pid } = exec;
    if (typeof ExitCode !== 'number') return { Ended: 'the connection to the task was lost' };
    if (Pid === 0) {
      const Ended =
        this.#program === 'sh'
          ? 'the program sh could not be started: if the image has no shell, name another command'
          : `the program ${this.#program} could not be started: check that the image has it`;
      return { Ended, ExitCode };
    }
    if (ExitCode === 137 && (await this.#hasStopped())) return { ...stopped, ExitCode };
    return { Ended: `the command exited with code ${ExitCode}`, ExitCode };
  }

  /** Ends the process. If that fails, as in an image without sh, it types the keys that end most interactive programs. */
  async hangUp({ input }: Attached): Promise<void> {
    const { clock } = this.#parts;
    const limit = { clock, durationMs: deadlines.terminalRequestMs };
    if (await awaitWithin(limit, this.#signalProcess()).catch(() => false)) return;
    for (const key of quitKeys) {
      await awaitWithin(limit, input.write(Uint8Array.of(key)));
      await clock.sleep(keyPauseMs, this.#closed.signal);
    }
  }

  [Symbol.dispose](): void {
    this.#closed.abort(new ShoalError('cancelled', 'the terminal is closed'));
  }

  async #signalProcess(): Promise<boolean> {
    const Cmd = ['sh', '-c', hangUpScript, 'sh', this.#marker];
    const { id, output } = await this.#exec({ ...this.#caller, isHangUp: true }, { Cmd });
    for await (const _ of output);
    return (await this.#json('execInspect', id))['ExitCode'] === 0;
  }

  async #hasStopped(): Promise<boolean> {
    await this.#parts.clock.sleep(stopNoticeMs, this.#closed.signal);
    const { taskId } = this.#task;
    return this.#parts.control.cluster().containers.ofTask(taskId)?.isRunning !== true;
  }

  async #exec(caller: Caller, options: object): Promise<Attached> {
    const { fullName, taskId } = this.#task;
    const body = { ...options, Tty: true, AttachStdout: true, AttachStderr: true };
    const { Id } = await this.#json('execCreate', fullName, { body, caller });
    const created = typeof Id === 'string' ? Id : '';
    // The id of an exec on this node lacks its task, and its requests would pass through to the engine.
    const id = splitExecId(created) === undefined ? joinExecId(created, taskId) : created;
    const starting = this.#send('execStart', id, { body: { Tty: true } }, this.#closed.signal);
    const limit = {
      clock: this.#parts.clock,
      durationMs: deadlines.terminalRequestMs,
      error: noResponse,
    };
    const { body: output, input } = await awaitWithin(limit, starting);
    if (input === undefined || typeof output === 'string' || output instanceof Uint8Array)
      throw new ShoalError('engineRefused', 'the Docker Engine did not attach the terminal');
    return { id, output, input };
  }

  async #json(operation: OperationName, id: string, sent: Sent = {}): Promise<JsonObject> {
    const { signal } = this.#closed;
    const deadline = {
      clock: this.#parts.clock,
      durationMs: deadlines.terminalRequestMs,
      signal,
      error: noResponse,
    };
    return jsonOf(await withDeadline(deadline, (inner) => this.#send(operation, id, sent, inner)));
  }

  async #send(
    operation: OperationName,
    id: string,
    { body, query, caller = this.#caller }: Sent,
    signal: AbortSignal,
  ): Promise<Response> {
    const { method, path } = containerOperations[operation];
    const request = {
      method,
      path: path.replace(':id', encodeURIComponent(id)),
      query: new URLSearchParams(query),
      version: undefined,
      headers: new Map([['content-type', 'application/json']]),
      body: () => Promise.resolve(Buffer.from(JSON.stringify(body ?? {}))),
      signal,
    };
    const response = await this.#parts.handler(request, caller);
    if (response === undefined) throw new ShoalError('notFound', 'the task no longer exists');
    if (response.status < 300) return response;
    const { message } = jsonOf(response);
    const text = typeof message === 'string' ? message : `status ${response.status}`;
    throw new ShoalError(response.status === 404 ? 'notFound' : 'engineRefused', text);
  }
}

interface Sent {
  readonly body?: object;
  readonly query?: string;
  readonly caller?: Caller;
}

function noResponse(): Error {
  return new ShoalError('unavailable', "the task's node does not respond");
}

function jsonOf({ body }: Response): JsonObject {
  if (typeof body === 'string') return parseObject(body);
  return body instanceof Uint8Array ? parseObject(new TextDecoder().decode(body)) : {};
}
