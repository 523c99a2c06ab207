import { expect, it } from 'vitest';
import type { ByteSink } from '../../../../../common/ports/net.ts';
import {
  BatchedStream,
  IoBatch,
  unbatchedReads,
} from '../../../../../worker/proxy/http/io-batch.ts';

const address = { kind: 'tcp', host: '', port: 0 } as const;
const byte = (value: number) => Uint8Array.of(value);

/** A batch whose streams have each written once, and record what they deliver and send. */
function rig() {
  const events: string[] = [];
  const deferred: (() => void)[] = [];
  const batch = new IoBatch((run) => deferred.push(run));
  const open = (onData?: (stream: BatchedStream, chunk: Uint8Array) => unknown) => {
    let socket!: ByteSink;
    const kernel = { isFull: false };
    const stream = new BatchedStream(batch, {
      remote: address,
      local: address,
      start: (sink) => (socket = sink),
      write: (chunk) => {
        events.push(`write ${chunk[0]}`);
        return !kernel.isFull;
      },
      end: () => events.push('shutdown'),
      pause: () => undefined,
      resume: () => undefined,
      destroy: () => events.push('reset'),
    });
    stream.start({
      data: (chunk) => {
        events.push(`data ${chunk[0]}`);
        onData?.(stream, chunk);
      },
      end: () => events.push('end'),
      drained: () => events.push('drained'),
      closed: () => events.push('closed'),
    });
    stream.write(byte(0), true);
    events.pop();
    return { stream, socket, kernel };
  };
  return { events, open, run: () => deferred.shift()?.() };
}

it('delivers all input of an iteration before it writes', () => {
  const { events, open, run } = rig();
  for (const value of [1, 2])
    open((stream, chunk) => stream.write(chunk, true)).socket.data(byte(value));
  expect(events).toEqual([]);
  run();
  expect(events).toEqual(['data 1', 'data 2', 'write 1', 'write 2']);
});

it('never holds bytes that follow a response', () => {
  const { events, open } = rig();
  const { socket } = open();
  socket.data(byte(1));
  socket.data(byte(2));
  expect(events).toEqual(['data 1', 'data 2']);
});

it.each(['end', 'closed'] as const)('delivers held input once, before %s', (event) => {
  const { events, open, run } = rig();
  const { socket } = open();
  socket.data(byte(1));
  socket[event](undefined);
  run();
  expect(events).toEqual(['data 1', event]);
});

it.each([
  ['end', 'shutdown'],
  ['destroy', 'reset'],
] as const)('sends held output in order, before %s', (call, event) => {
  const { events, open, run } = rig();
  open((stream) => [
    stream.write(byte(2), true),
    stream.write(byte(3), true),
    stream[call](),
  ]).socket.data(byte(1));
  run();
  expect(events).toEqual(['data 1', 'write 2', 'write 3', event]);
});

it('drops the held input of a destroyed stream', () => {
  const { events, open, run } = rig();
  const { stream, socket } = open();
  socket.data(byte(1));
  stream.destroy();
  run();
  expect(events).toEqual(['reset']);
});

it.each([true, false])(
  'is blocked from a full buffer until it drains (end of a message: %s)',
  (endsMessage) => {
    const { open, run } = rig();
    const blocked: boolean[] = [];
    const { stream, socket, kernel } = open((own, chunk) => {
      own.write(chunk, endsMessage);
      blocked.push(own.isBlocked);
    });
    kernel.isFull = true;
    socket.data(byte(1));
    run();
    blocked.push(stream.isBlocked);
    socket.drained();
    expect([...blocked, stream.isBlocked]).toEqual([!endsMessage, true, false]);
  },
);

it('stops batching for some reads after a batch of one', () => {
  const { events, open, run } = rig();
  open().socket.data(byte(1));
  run();
  for (let count = 0; count < 2 * unbatchedReads; count += 1) open().socket.data(byte(2));
  expect(events).toHaveLength(1 + unbatchedReads);
});
