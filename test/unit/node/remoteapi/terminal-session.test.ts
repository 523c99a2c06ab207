import { EventEmitter } from 'node:events';
import { PassThrough } from 'node:stream';
import { expect, test, vi } from 'vitest';

import { ShoalError } from '../../../../common/pure/errors.ts';
import {
  terminalOutputWindowBytes,
  terminalPingMs,
  TerminalSession,
} from '../../../../node/remoteapi/terminal/session.ts';
import { terminalInputWindowBytes } from '../../../../proto/http/terminal.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

const size = { Rows: 24, Columns: 80 };

function rig(changes = {}) {
  const clock = new VirtualClock();
  const client = { texts: [], outputBytes: 0 };
  const socket = Object.assign(new EventEmitter(), {
    send: (data, done) => {
      if (typeof data === 'string') client.texts.push(JSON.parse(data));
      else client.outputBytes += data.length;
      done?.();
    },
    ping: () => undefined,
    close: () => socket.emit('close'),
    terminate: () => socket.emit('close'),
  });
  const exec = {
    output: new PassThrough({ objectMode: true }),
    input: { write: vi.fn<() => unknown>() },
  };
  const shell = {
    start: async () => exec,
    resize: vi.fn<() => unknown>(async () => undefined),
    outcome: async () => ({ Ended: 'exited', ExitCode: 3 }),
    hangUp: vi.fn<() => unknown>(),
    [Symbol.dispose]: () => undefined,
    ...changes,
  };
  const done = new TerminalSession(socket, clock).run(() => shell);
  const send = async (message) => {
    const isBinary = Buffer.isBuffer(message);
    socket.emit('message', isBinary ? message : Buffer.from(JSON.stringify(message)), isBinary);
    await clock.settle();
  };
  return { clock, client, socket, exec, shell, done, send };
}

test('output waits for the client to confirm it, and ends with the outcome', async () => {
  const { client, exec, shell, done, send } = rig();
  for (let count = 0; count < 3; count++) exec.output.write(Buffer.alloc(65_536));
  exec.output.end();
  await send(size);
  expect(client.outputBytes).toBe(terminalOutputWindowBytes);
  await send({ Ack: terminalOutputWindowBytes });
  await done;
  expect(client).toEqual({
    outputBytes: 3 * 65_536,
    texts: [{ Started: true }, { Ended: 'exited', ExitCode: 3 }],
  });
  expect(shell.hangUp).not.toHaveBeenCalled();
});

test('input is confirmed once the task has it, and input beyond the window hangs up', async () => {
  const { client, exec, shell, done, send } = rig();
  await send(size);
  await send(Buffer.from('ls\r'));
  exec.input.write.mockReturnValue(Promise.withResolvers().promise);
  await send(Buffer.alloc(terminalInputWindowBytes));
  expect(client.texts).toEqual([{ Started: true }, { Ack: 3 }]);
  await send(Buffer.alloc(1));
  await done;
  expect(client.texts.at(-1).Ended).toContain('input');
  expect(shell.hangUp).toHaveBeenCalledOnce();
});

test('only the newest size follows a slow resize', async () => {
  const slow = Promise.withResolvers();
  const { clock, shell, send } = rig({ resize: vi.fn<() => unknown>(() => slow.promise) });
  for (const Rows of [24, 25, 26]) await send({ ...size, Rows });
  slow.resolve();
  await clock.settle();
  expect(shell.resize.mock.calls.map(([, { Rows }]) => Rows)).toEqual([24, 26]);
});

test('a client that stops answering pings is hung up', async () => {
  const { clock, socket, shell, send } = rig();
  await send(size);
  socket.emit('pong');
  await clock.advance(terminalPingMs);
  expect(shell.hangUp).not.toHaveBeenCalled();
  await clock.advance(terminalPingMs);
  expect(shell.hangUp).toHaveBeenCalledOnce();
});

test('a process that starts after the client has left is hung up', async () => {
  const starting = Promise.withResolvers();
  const { socket, exec, shell, done, send } = rig({ start: () => starting.promise });
  await send(size);
  socket.close();
  starting.resolve(exec);
  await done;
  expect(shell.hangUp).toHaveBeenCalledOnce();
});

test.each([
  [size, 'the node runs an older release'],
  ['ls', 'must be JSON with Rows'],
  [{ Rows: 0, Columns: 80 }, 'must be JSON with Rows'],
  [{ Ack: 1 }, 'the Ack of received bytes'],
  [{ ...size, Command: 'ls' }, 'a list of strings'],
])('says why %j starts nothing', async (message, reason) => {
  const error = new ShoalError('notImplemented', 'the node runs an older release');
  const { client, done, send } = rig({ start: () => Promise.reject(error) });
  await send(message);
  await done;
  expect(client.texts).toEqual([{ Ended: expect.stringContaining(reason) }]);
});
