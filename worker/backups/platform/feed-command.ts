import { request } from 'node:http';
import { addAbortSignal, type Duplex } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { parseEngineJson, textOf } from '../../../common/platform/engine/parse.ts';
import type { EngineConnection } from '../../../common/platform/engine/versioned-transport.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { limits } from '../../../common/pure/limits.ts';
import { LogFrames } from '../../../common/pure/logs/log-frames.ts';
import { commandError, loadOutcome } from '../command-error.ts';
import type { Feeding } from '../port.ts';

const frameBytesMax = 16_777_216;
const lineCharsMax = 200;
/** Runs `$1`, and prints only the verdict. A container that dies meanwhile prints none. */
const script = `sh -c "$1" >/dev/null || { echo "exited with code $?"; exit; }
if read -r rest || [ -n "$rest" ]; then echo "did not read the whole dump"; else echo done; fi`;

/** Implements `BackupPorts.feed`. */
export async function feedCommand(
  engine: EngineConnection,
  feeding: Feeding,
  signal: AbortSignal,
): Promise<void> {
  const socket = addAbortSignal(signal, await start(engine, feeding, signal));
  let inputError: ShoalError | undefined;
  let isSent = false;
  const input = async function* (): AsyncGenerator<Uint8Array> {
    try {
      yield* feeding.input;
      isSent = true;
    } catch (error) {
      if (isShoalError(error)) inputError = error;
      throw error;
    }
  };
  // The verdict says why a command has stopped reading.
  pipeline(input, socket).catch(() => socket.destroy());
  const { verdict, lastError } = await readOutput(socket, feeding).finally(() => socket.destroy());
  signal.throwIfAborted();
  if (inputError !== undefined) throw inputError;
  if (verdict === 'done' && isSent) return;
  throw commandError('load', loadOutcome(verdict), lastError);
}

async function start(
  { transport, socketPath }: EngineConnection,
  { containerId, command }: Feeding,
  signal: AbortSignal,
): Promise<Duplex> {
  const Cmd = ['sh', '-c', script, 'sh', command];
  const body = { Cmd, AttachStdin: true, AttachStdout: true, AttachStderr: true };
  const create = {
    method: 'POST',
    path: `/containers/${containerId}/exec`,
    pool: 'call',
    limitMs: limits.engineWorkMs,
    body,
  } as const;
  const execId = textOf(parseEngineJson((await transport.request(create, signal)).text), 'Id');
  const headers = { 'content-type': 'application/json', connection: 'Upgrade', upgrade: 'tcp' };
  const call = request({
    socketPath,
    method: 'POST',
    path: await transport.versioned(`/exec/${execId}/start`, signal),
    headers,
    agent: false,
    signal,
  });
  return await new Promise((resolve, reject) => {
    const fail = (): void => {
      call.destroy();
      reject(new ShoalError('engineUnavailable', 'the engine did not start the load command'));
    };
    call.on('error', fail).on('response', fail);
    call.on('upgrade', (_, socket, head) => {
      socket.unshift(head);
      resolve(socket);
    });
    call.end('{"Detach":false,"Tty":false}');
  });
}

async function readOutput(
  socket: Duplex,
  { checkError }: Feeding,
): Promise<{ readonly verdict: string; readonly lastError: string }> {
  const frames = new LogFrames(frameBytesMax);
  const decoder = new TextDecoder();
  let verdict = '';
  let lastError = '';
  let rest = '';
  const addErrors = (text: string): void => {
    const lines = (rest + text).split('\n').map((line) => line.slice(0, lineCharsMax));
    rest = lines.pop() ?? '';
    for (const line of lines.map((one) => one.replaceAll(/[\p{Cc}\s]+/gu, ' ').trim())) {
      checkError(line);
      lastError = `${lastError} ${line}`.trim().slice(-lineCharsMax);
    }
  };
  try {
    for await (const chunk of socket as AsyncIterable<Uint8Array>) {
      for (const { source, bytes } of frames.push(chunk) ?? []) {
        if (source === 'stdout') verdict = (verdict + decoder.decode(bytes)).slice(0, lineCharsMax);
        else addErrors(decoder.decode(bytes));
      }
    }
  } catch (error) {
    if (isShoalError(error)) throw error;
  }
  addErrors('\n');
  return { verdict: verdict.trim(), lastError };
}
