// Tests RPCs that are multiplexed on one stream over a real connection. Each call gets its own
// response, in any order. A stream failure ends all calls in flight, but not later ones.
import { afterEach, beforeEach, expect, test } from 'vitest';
import { ClusterServer } from '../../../../../common/platform/grpc/cluster-server.ts';
import { GrpcDialer } from '../../../../../common/platform/grpc/dialer.ts';
import type { DialedChannel, ServerCall } from '../../../../../common/ports/rpc.ts';
import { ShoalError } from '../../../../../common/pure/errors.ts';
import {
  newRootResponse,
  newSubmitRequest,
  newSubmitResponse,
  type SubmitRequest,
} from '../../../../../proto/gen/managers.ts';
import { joiningMethods, managersMethods } from '../../../../../proto/rpc/managers.ts';
import { paddedId, TestAuthority } from '../../../../lib/certificates.ts';
import { freePort } from '../../../../lib/sockets.ts';
import { maxRpcCallsPerStream } from '../../../../../common/platform/grpc/service.ts';

/** A call that the server is handling. The number of change sets in its request identifies it. */
interface Work {
  readonly number: number;
  readonly signal: AbortSignal;
  readonly answer: PromiseWithResolvers<void>;
}

const { signal: never } = new AbortController();
let working: Work[] = [];
let arrived = Promise.withResolvers<void>();
let server: ClusterServer;
let channel: DialedChannel;

beforeEach(async () => {
  working = [];
  const authority = await TestAuthority.found();
  const nodeId = paddedId<'node'>('n1');
  const port = await freePort();
  const credentials = await authority.issue({ nodeId, role: 'manager' });
  server = new ClusterServer({
    credentials,
    clusterId: authority.clusterId,
    handlers: [
      {
        kind: 'unary',
        method: joiningMethods.root,
        handle: () => Promise.resolve(newRootResponse()),
      },
      { kind: 'unary', method: managersMethods.submit, handle: work },
    ],
  });
  await server.listen('127.0.0.1', port);
  const address = `127.0.0.1:${String(port)}`;
  channel = new GrpcDialer(credentials, authority.clusterId).dial({ nodeId, address });
});

afterEach(async () => {
  await channel[Symbol.asyncDispose]();
  await server[Symbol.asyncDispose]();
});

async function work(request: unknown, { signal }: ServerCall): Promise<unknown> {
  const answer = Promise.withResolvers<void>();
  const number = (request as SubmitRequest).sets.length;
  working.push({ number, signal, answer });
  arrived.resolve();
  await answer.promise;
  return newSubmitResponse({ index: number });
}

/**
 * Makes a call with `number` change sets. Returns the number that the server echoes, or the error
 * code.
 */
async function ask(number: number, signal: AbortSignal = never): Promise<number | string> {
  const request = newSubmitRequest({
    sets: Array.from({ length: number }, () => new Uint8Array()),
  });
  try {
    return (await channel.unary(managersMethods.submit, request, { signal })).index;
  } catch (error) {
    return error instanceof ShoalError ? error.code : String(error);
  }
}

/** Waits until the server has handled `count` calls at the same time. */
async function worksOn(count: number): Promise<void> {
  while (working.length < count) {
    arrived = Promise.withResolvers<void>();
    await arrived.promise;
  }
}

test('each call has its own answer, whichever is ready first', async () => {
  const answers = [ask(1), ask(2), ask(3)];
  await worksOn(3);
  for (const { answer } of working.toReversed()) answer.resolve();
  expect(await Promise.all(answers)).toEqual([1, 2, 3]);
});

test('a call that is given up ends the others, at both ends, and not the next one', async () => {
  const caller = new AbortController();
  const answers = [ask(1), ask(2, caller.signal)];
  await worksOn(2);
  const ended = Promise.all(
    working.map(async ({ signal }) => {
      const { promise, resolve } = Promise.withResolvers<void>();
      signal.addEventListener('abort', () => {
        resolve();
      });
      await promise;
    }),
  );
  caller.abort(new Error('given up'));
  expect(await Promise.all(answers)).toEqual(['unavailable', 'Error: given up']);
  await ended;
  const next = ask(3);
  await worksOn(3);
  working[2]?.answer.resolve();
  expect(await next).toBe(3);
});

test('a call that fails ends those behind it, and not the next one', async () => {
  const answers = [ask(1), ask(2), ask(3)];
  await worksOn(3);
  working[0]?.answer.resolve();
  working[1]?.answer.reject(new ShoalError('tooBusy', 'not now'));
  expect(await Promise.all(answers)).toEqual([1, 'tooBusy', 'tooBusy']);
  const next = ask(4);
  await worksOn(4);
  working[3]?.answer.resolve();
  expect(await next).toBe(4);
});

test('the server works on so many calls of one stream and no more, and answers all', async () => {
  const count = 3 * maxRpcCallsPerStream;
  const answers = Promise.all(Array.from({ length: count }, (_, at) => ask(at)));
  for (let done = 0; done < count; done += 1) {
    await worksOn(done + 1);
    expect(working.length - done).toBeLessThanOrEqual(maxRpcCallsPerStream);
    working[done]?.answer.resolve();
  }
  expect(await answers).toEqual(Array.from({ length: count }, (_, at) => at));
});
