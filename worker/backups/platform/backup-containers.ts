import { once } from 'node:events';
import { mkdir, readdir, rm, writeFile } from 'node:fs/promises';
import { request, type IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { text as readText } from 'node:stream/consumers';
import { NodeClock } from '../../../common/platform/clock.ts';
import { member, parseEngineJson, textOf } from '../../../common/platform/engine/parse.ts';
import { engineError, type EngineCall } from '../../../common/platform/engine/transport.ts';
import type { EngineConnection } from '../../../common/platform/engine/versioned-transport.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { limits } from '../../../common/pure/limits.ts';
import { LogFrames } from '../../../common/pure/logs/log-frames.ts';
import { commandError } from '../command-error.ts';
import type { BackupContainers, LeftoverPause } from '../port.ts';
import { explained } from '../../volumes/platform/file-errors.ts';
import { freezerOf } from './cgroup-freezer.ts';
import { startPauseWatchdog, type PausedContainer } from './pause-watchdog.ts';

const clock = new NodeClock();
/** The watchdog waits this much longer than the daemon. */
const watchdogSlackMs = 5000;
/** How long a frozen container waits for the engine's response before the kernel thaws it. */
const graceMs = { inspect: 250, unpause: 500 };
const freezeMs = { wait: 25, retry: 10 };
const frameBytesMax = 16_777_216;
const stderrCharsMax = 300;
/** The engine records an exit code shortly after the output has ended. */
const exitPoll = { count: 100, everyMs: 100 };

export interface BackupContainersOptions extends EngineConnection {
  /** Holds an empty file for each container that a backup has paused. */
  readonly markerDirectory: string;
}

/** What a pause needs besides the engine. The simulator has its own. */
export interface PauseHost {
  mkdir(path: string, options: { recursive: true; mode: number }): Promise<unknown>;
  readdir(path: string): Promise<readonly string[]>;
  rm(path: string, options: { force: true }): Promise<void>;
  writeFile(path: string, text: string): Promise<void>;
  readonly freezerOf: typeof freezerOf;
  readonly startPauseWatchdog: typeof startPauseWatchdog;
}

const realHost: PauseHost = { mkdir, readdir, rm, writeFile, freezerOf, startPauseWatchdog };

/**
 * The engine begins each pause, because its health checks fail in a cgroup that is frozen without
 * its knowledge. The calls carry no API version, because they mean the same in all of them.
 */
export class EngineBackupContainers implements BackupContainers {
  readonly #options: BackupContainersOptions;
  readonly #host: PauseHost;
  /** The containers that this daemon holds paused. */
  readonly #paused = new Map<string, PausedContainer>();
  /** The containers whose pause is over, until the engine has resumed them. */
  readonly #left = new Map<string, PausedContainer & { hasWatchdog?: boolean }>();
  #recovered: Promise<void> | undefined;

  constructor(options: BackupContainersOptions, host: PauseHost = realHost) {
    this.#host = host;
    this.#options = options;
  }

  async pause(
    ids: readonly string[],
    limitMs: number,
    signal: AbortSignal,
  ): Promise<AsyncDisposable> {
    const { socketPath, markerDirectory } = this.#options;
    const host = this.#host;
    if (ids.some((id) => this.#left.has(id)))
      throw new ShoalError('conflict', 'the Docker Engine has not ended an earlier pause');
    const all = ids.map((id) => this.#locate(id));
    const watchdog = await host.startPauseWatchdog(socketPath, limitMs + watchdogSlackMs, all);
    let isCertain = false;
    const resume = async (): Promise<void> => {
      await Promise.all(all.map((one) => this.#resume(one, isCertain)));
      watchdog.dismiss();
    };
    try {
      for (const one of all) this.#paused.set(one.id, one);
      const action = `record the pause in ${markerDirectory}`;
      await explained(action, host.mkdir(markerDirectory, { recursive: true, mode: 0o700 }));
      for (const { marker } of all) await explained(action, host.writeFile(marker, ''));
      const freezes = all.map((one) => this.#freeze(one, signal));
      // None may freeze its cgroup again after another's failure has resumed them all.
      await Promise.allSettled(freezes);
      await Promise.all(freezes);
      isCertain = true;
    } catch (error) {
      await resume();
      throw error;
    }
    return { [Symbol.asyncDispose]: resume };
  }

  async resumeLeftovers(): Promise<readonly LeftoverPause[]> {
    await (this.#recovered ??= this.#readMarkers());
    await this.#startWatchdogs();
    return [...this.#left].map(([id, one]) => ({
      id,
      isFrozen: one.freezer?.state() !== 'thawed',
    }));
  }

  isHeld(id: string): boolean | undefined {
    const freezer = this.#paused.get(id)?.freezer;
    return !this.#left.has(id) && freezer && freezer.state() !== 'thawed';
  }

  async wasMounted(name: string, sinceMs: number, signal: AbortSignal): Promise<boolean> {
    const query = new URLSearchParams({
      since: (sinceMs / 1000).toFixed(3),
      until: (Math.max(sinceMs, clock.wallMs()) / 1000).toFixed(3),
      filters: JSON.stringify({ type: ['volume'], event: ['mount'] }),
    });
    const lines = (await this.#call('GET', `/events?${query.toString()}`, signal)).split('\n');
    // The engine's own filter also matches longer names.
    return lines.some(
      (line) => line !== '' && textOf(member(parseEngineJson(line), 'Actor'), 'ID') === name,
    );
  }

  async *output(
    containerId: string,
    command: string,
    signal: AbortSignal,
  ): AsyncGenerator<Uint8Array> {
    const body = { Cmd: ['sh', '-c', command], AttachStdout: true, AttachStderr: true };
    const created = await this.#call('POST', `/containers/${containerId}/exec`, signal, { body });
    const execId = textOf(parseEngineJson(created), 'Id');
    const frames = new LogFrames(frameBytesMax);
    const decoder = new TextDecoder();
    let stderr = '';
    for await (const chunk of this.#startExec(execId, signal)) {
      const complete = frames.push(chunk);
      if (complete === undefined) throw brokenOutput();
      for (const { source, bytes } of complete) {
        if (source === 'stdout') yield bytes;
        else stderr = (stderr + decoder.decode(bytes, { stream: true })).slice(-stderrCharsMax);
      }
    }
    if (!frames.isWhole) throw brokenOutput();
    const code = await this.#exitCode(execId, signal);
    if (code === 0) return;
    const hint = code === 126 || code === 127 ? 'the image lacks sh or the program' : '';
    const detail = stderr.replaceAll(/[\p{Cc}\s]+/gu, ' ').trim() || hint;
    throw commandError('backup', code, detail);
  }

  /** The output has no length and may last for hours, so it gets a connection of its own. */
  async *#startExec(execId: string, signal: AbortSignal): AsyncGenerator<Uint8Array> {
    const call = request({
      socketPath: this.#options.socketPath,
      method: 'POST',
      path: await this.#options.transport.versioned(`/exec/${execId}/start`, signal),
      headers: { 'content-type': 'application/json' },
      agent: false,
      signal,
    });
    try {
      call.on('error', () => undefined).end('{"Detach":false,"Tty":false}');
      const [response] = (await once(call, 'response')) as [IncomingMessage];
      if (response.statusCode !== 200)
        throw engineError(response.statusCode ?? 500, (await readText(response)).trim());
      yield* response as AsyncIterable<Uint8Array>;
      signal.throwIfAborted();
    } catch (error) {
      signal.throwIfAborted();
      throw isShoalError(error) ? error : brokenOutput();
    } finally {
      call.destroy();
    }
  }

  async #exitCode(execId: string, signal: AbortSignal): Promise<number> {
    for (let count = 0; count < exitPoll.count; count += 1) {
      const state = parseEngineJson(await this.#call('GET', `/exec/${execId}/json`, signal));
      const code = member(state, 'ExitCode');
      if (member(state, 'Running') === false && typeof code === 'number') return code;
      await clock.sleep(exitPoll.everyMs, signal);
    }
    throw brokenOutput();
  }

  #locate(id: string): PausedContainer {
    const marker = join(this.#options.markerDirectory, id);
    return { id, marker, freezer: this.#host.freezerOf(id) };
  }

  async #readMarkers(): Promise<void> {
    for (const id of await this.#host.readdir(this.#options.markerDirectory).catch(() => []))
      if (!this.#paused.has(id) && !this.#left.has(id)) this.#left.set(id, this.#locate(id));
  }

  async #freeze(container: PausedContainer, signal: AbortSignal): Promise<void> {
    const path = `/containers/${container.id}`;
    // A container that has just ended or was just paused needs no pause.
    await this.#call('POST', `${path}/pause`, signal, { accept: [404, 409] });
    // A runtime such as gVisor pauses without the freezer.
    if (container.freezer?.state() === 'thawed') container.freezer = undefined;
    const { freezer } = container;
    if (freezer === undefined) return;
    const inspect = (): Promise<string | undefined> =>
      this.#call('GET', `${path}/json`, signal, { limitMs: graceMs.inspect }).catch(
        () => undefined,
      );
    if ((await inspect()) !== undefined) return;
    // The pause has caught the start of a health check or exec, for which the engine locks the container.
    freezer.set(false);
    await inspect();
    for (let round = 1; ; round += 1) {
      freezer.set(true);
      await clock.sleep(round * freezeMs.wait, signal);
      if (freezer.state() !== 'freezing') return;
      // With cgroup v1, a process that waits for a frozen one may never freeze.
      freezer.set(false);
      await clock.sleep(freezeMs.retry, signal);
    }
  }

  /** @param isCertain is false if a request to pause may still be on its way */
  async #resume(container: PausedContainer, isCertain: boolean): Promise<void> {
    const { id, marker, freezer } = container;
    const options = { accept: [404, 409], limitMs: graceMs.unpause };
    const unpause = this.#call('POST', `/containers/${id}/unpause`, unbounded(), options);
    const isResumed = await unpause.then(() => isCertain).catch(() => false);
    freezer?.set(false);
    if (isResumed) await this.#host.rm(marker, { force: true }).catch(() => undefined);
    else this.#left.set(id, container);
    this.#paused.delete(id);
    await this.#startWatchdogs();
  }

  async #startWatchdogs(): Promise<void> {
    for (const one of this.#left.values().filter(({ hasWatchdog }) => !hasWatchdog)) {
      one.hasWatchdog = true;
      const ended = (code: unknown): void => {
        one.hasWatchdog = false;
        if (code === 0) this.#left.delete(one.id);
        else one.freezer?.set(false);
      };
      const started = this.#host.startPauseWatchdog(this.#options.socketPath, 0, [one]);
      await started.then(({ closed }) => void closed.then(ended), ended);
    }
  }

  async #call(
    method: EngineCall['method'],
    path: string,
    signal: AbortSignal,
    more: Partial<Pick<EngineCall, 'body' | 'accept' | 'limitMs'>> = {},
  ): Promise<string> {
    const call = { method, path, pool: 'call', limitMs: limits.engineWorkMs, ...more } as const;
    return (await this.#options.transport.request(call, signal)).text;
  }
}

/** A pause must end even when its job was aborted. */
function unbounded(): AbortSignal {
  return new AbortController().signal;
}

function brokenOutput(): ShoalError {
  return new ShoalError('engineUnavailable', 'the output of the backup command broke off');
}
