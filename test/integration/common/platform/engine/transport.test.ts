// Tests the engine's HTTP client against a server that delays, stalls and breaks its responses.
import { once } from 'node:events';
import { mkdtempDisposableSync } from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';

import { ActivationGuard } from '../../../../../common/platform/engine/activation-guard.ts';
import {
  EngineTransport,
  type EngineCall,
} from '../../../../../common/platform/engine/transport.ts';
import { limits } from '../../../../../common/pure/limits.ts';

const signal = new AbortController().signal;
const call: EngineCall = { method: 'GET', path: '/', pool: 'call', limitMs: 30_000 };

class SwitchedGuard extends ActivationGuard {
  isStopped = false;

  override refusal(): Error | undefined {
    return this.isStopped
      ? Object.assign(new Error('stopped'), { code: 'ECONNREFUSED' })
      : undefined;
  }
}

async function serve(answer: RequestListener) {
  const folder = mkdtempDisposableSync(join(tmpdir(), 'shoal-transport-'));
  const socketPath = join(folder.path, 's');
  const seen = { connections: 0, requests: 0 };
  const server = createServer(answer)
    .on('connection', () => (seen.connections += 1))
    .on('request', () => (seen.requests += 1));
  await once(server.listen(socketPath), 'listening');
  const guard = new SwitchedGuard(socketPath);
  const transport = new EngineTransport(socketPath, guard);
  onTestFinished(async () => {
    await transport.close();
    server.close().closeAllConnections();
    folder.remove();
  });
  return { transport, server, guard, seen };
}

/** Occupies every connection with a request that gets no response, and queues three more. */
async function congested() {
  const served = await serve(() => undefined);
  const calls = Array.from({ length: limits.engineCallConnections + 3 }, () =>
    served.transport.request(call, signal).catch((error: unknown) => error),
  );
  await expect.poll(() => served.seen.requests).toBe(limits.engineCallConnections);
  return { ...served, failures: Promise.all(calls) };
}

test('a request that waits for a connection keeps its time limit, and closing fails the others', async () => {
  const { transport, failures, seen } = await congested();
  await expect(transport.request({ ...call, limitMs: 20 }, signal)).rejects.toThrow(
    'does not answer',
  );
  await transport.close();
  for (const error of await failures) expect(error).toMatchObject({ code: 'engineUnavailable' });
  expect(seen.connections).toBe(limits.engineCallConnections);
});

test('no request connects to a stopped engine, not even a queued one', async () => {
  const { transport, server, guard, failures, seen } = await congested();
  guard.isStopped = true;
  server.closeAllConnections();
  expect((await failures).at(-1)).toMatchObject({ code: 'engineUnavailable' });
  await expect(transport.request(call, signal)).rejects.toMatchObject({
    fields: { isAbsent: true },
  });
  expect(seen.connections).toBe(limits.engineCallConnections);
});

test('requests with JSON and with a streamed body share one connection', async () => {
  const { transport, seen } = await serve((request, response) => request.pipe(response));
  async function* upload(): AsyncGenerator<Uint8Array> {
    for (const part of ['a', 'b']) yield await sleep(1, Buffer.from(part));
  }
  const texts: string[] = [];
  for (const rest of [{ body: ['é'] }, { upload: upload() }, {}])
    texts.push((await transport.request({ ...call, method: 'POST', ...rest }, signal)).text);
  expect(texts).toEqual(['["é"]', 'ab', '']);
  expect(seen.connections).toBe(1);
});

test('a stream fails when the engine is silent, but not when its reader is slow', async () => {
  const { transport } = await serve((_, response) => {
    response.write('a');
    setTimeout(() => response.write('b'), 50);
  });
  let text = '';
  const read = async (): Promise<void> => {
    for await (const chunk of await transport.stream(call, 200, signal))
      text += await sleep(250, Buffer.from(chunk).toString());
  };
  await expect(read()).rejects.toMatchObject({ code: 'engineUnavailable' });
  expect(text).toBe('ab');
});

test.each(['is aborted', 'is cut off'])(
  'a stream that %s does not end as if it were whole',
  async (how) => {
    const { transport, server } = await serve((_, response) => response.write('a'));
    const stop = new AbortController();
    const read = async (): Promise<void> => {
      for await (const _ of await transport.stream(call, 0, stop.signal)) {
        if (how === 'is aborted') stop.abort(new Error('enough'));
        else server.closeAllConnections();
      }
    };
    await expect(read()).rejects.toThrow(how === 'is aborted' ? 'enough' : 'broke');
  },
);
