import { mkdtemp, rm } from 'node:fs/promises';
import { createServer, type Server } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { NodeClock } from '../../../../../common/platform/clock.ts';
import { EngineClient } from '../../../../../common/platform/engine/client.ts';
import { callSocket } from '../../../../../deploy/quickstart/socket-http.ts';
import { seededRandom } from '../../../../../common/pure/random.ts';
import { engineContract, type ContractWorld } from '../../../../lib/worker/engine-contract.ts';
import { FakeEngine } from '../../../../lib/fakes/engine/fake-engine.ts';
import { serveFakeEngine, type FakeDockerd } from '../../../../lib/fakes/engine/serve.ts';
import { fakeWebImage, webImage } from '../../../../lib/fakes/engine/web-image.ts';
import { busyboxImage, loadBusyboxImage } from '../../../lib/busybox-image.ts';
import { startDockerd, type Dockerd } from '../../../lib/dockerd.ts';
import { loadTestImage } from '../../../lib/test-image.ts';

// Tests the engine client against a real engine, the fake engine behind a socket, and servers that
// misbehave.

const signal = new AbortController().signal;

function worldOf(engine: EngineClient, socketPath: string): ContractWorld {
  const disconnect = async (network: string, container: string): Promise<void> => {
    const body = Buffer.from(JSON.stringify({ Container: container, Force: true }));
    const path = `/v1.41/networks/${network}/disconnect`;
    const call = { socketPath, method: 'POST', path, body, limitMs: 30_000 };
    const { status, text } = await callSocket(call);
    if (status !== 200) throw new Error(text);
  };
  return { engine, image: webImage, run: (call) => call, pause: () => sleep(50), disconnect };
}

describe('on a real engine', () => {
  let dockerd: Dockerd;
  let engine: EngineClient;

  beforeAll(async () => {
    dockerd = await startDockerd();
    await loadTestImage(dockerd.socketPath);
    engine = new EngineClient(dockerd.socketPath);
  });

  afterAll(async () => {
    await engine?.close();
    await dockerd?.stop();
  });

  engineContract(() => worldOf(engine, dockerd.socketPath));

  it.each([
    ['json-file', false],
    ['local', false],
    ['json-file', true],
  ])('joins the long lines of the driver %s, with a terminal: %s', async (Type, tty) => {
    await loadBusyboxImage(dockerd.socketPath);
    const script = [
      'say() { head -c $2 /dev/zero | tr "\\0" $1; sleep 0.1; }',
      tty
        ? 'say a 20000; say b 20000; echo'
        : 'say a 20000; say e 20000 >&2; say b 20000; echo >&2; sleep 0.1; echo',
      'say c 16384; echo; say d 300000; echo; say f 20000',
    ].join('\n');
    const body = { Image: busyboxImage, Entrypoint: ['sh', '-c', script], Tty: tty };
    const HostConfig = { NetworkMode: 'none', LogConfig: { Type } };
    const { Id } = await engine.createContainer(`${Type}-${tty}`, { ...body, HostConfig }, signal);
    await engine.startContainer(Id, signal);
    const all = { stdout: true, stderr: true, since: '', tail: undefined, tty };
    for (const follow of [true, false]) {
      const batches = await engine.containerLogs(Id, { ...all, follow }, signal);
      const lines = (await Array.fromAsync(batches)).flat().map(({ source, text }) => {
        const runs = String(Buffer.from(text)).replaceAll('\r', '');
        return `${source} ${runs.replaceAll(/(\w)\1+/g, (run, one) => one + run.length)}`;
      });
      expect(lines).toEqual([
        ...(tty ? [] : ['stderr e20000\n']),
        'stdout a20000b20000\n',
        'stdout c16384\n',
        'stdout d262144',
        'stdout d37856\n',
        // Docker 20.10 ends a followed log before it has stored an unfinished line's last piece.
        follow ? expect.stringMatching(/^stdout f(16384|20000\n)$/) : 'stdout f20000\n',
      ]);
    }
  });
});

describe('on the fake engine behind a socket', () => {
  let directory: string;
  let server: FakeDockerd;
  let engine: EngineClient;

  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), 'shoal-fake-'));
    const socketPath = join(directory, 'docker.sock');
    const images = [fakeWebImage()];
    const fake = new FakeEngine({ clock: new NodeClock(), random: seededRandom(3), images });
    server = await serveFakeEngine(fake, socketPath);
    engine = new EngineClient(socketPath);
  });

  afterAll(async () => {
    await engine.close();
    await server.close();
    await rm(directory, { recursive: true, force: true });
  });

  engineContract(() => worldOf(engine, join(directory, 'docker.sock')));
});

describe('on what is no engine', () => {
  async function withServer(
    answer: Parameters<typeof createServer>[1],
    use: (engine: EngineClient) => Promise<void>,
  ): Promise<void> {
    const directory = await mkdtemp(join(tmpdir(), 'shoal-odd-'));
    const socketPath = join(directory, 's');
    const server: Server = createServer(answer);
    await new Promise<void>((resolve) => {
      server.listen(socketPath, resolve);
    });
    try {
      await using engine = new EngineClient(socketPath);
      await use(engine);
    } finally {
      server.closeAllConnections();
      server.close();
      await rm(directory, { recursive: true, force: true });
    }
  }

  it('cannot connect where nothing listens', async () => {
    await using engine = new EngineClient('/nonexistent/docker.sock');
    await expect(engine.info(signal)).rejects.toMatchObject({
      code: 'engineUnavailable',
      message: 'cannot connect to the engine',
    });
  });

  it.each([404, 204])('waits for a removal in progress until the status is %i', async (last) => {
    const statuses = [409, 409, last];
    await withServer(
      (request, response) => {
        response.setHeader('api-version', '1.41');
        if (request.method === 'DELETE') response.statusCode = statuses.shift() ?? 500;
        response.end('{"message":"removal of container c is already in progress"}');
      },
      (engine) => engine.removeContainer('c', { force: false, volumes: true }, signal),
    );
    expect(statuses).toEqual([]);
  });

  it('is closed twice without harm', async () => {
    const engine = new EngineClient('/nonexistent/docker.sock');
    await engine.close();
    await engine.close();
  });

  it('takes a connection that breaks for an engine that is unavailable', async () => {
    await withServer(
      (request) => {
        request.socket.destroy();
      },
      async (engine) => {
        await expect(engine.ping(signal)).rejects.toMatchObject({ code: 'engineUnavailable' });
      },
    );
  });

  it('refuses answers that are not JSON, and drops keys that could reach a prototype', async () => {
    await withServer(
      (request, response) => {
        if (request.url === '/_ping') response.setHeader('api-version', '1.41');
        if (request.url?.endsWith('/info') === true) response.end('<html>');
        else response.end('{"Config":{"Labels":{"__proto__":"x","a":"b"}},"Id":"1"}');
      },
      async (engine) => {
        await expect(engine.info(signal)).rejects.toMatchObject({ code: 'engineRefused' });
        const { Labels: labels } = await engine.inspectContainer('x', signal);
        expect(Object.entries(labels)).toEqual([['a', 'b']]);
        expect(Object.getPrototypeOf(labels)).toBe(Object.prototype);
      },
    );
  });

  it('ends a call that gets no answer when its signal aborts', async () => {
    await withServer(
      () => undefined,
      async (engine) => {
        const ending = new AbortController();
        const call = engine.ping(ending.signal);
        const reason = new Error('enough');
        setImmediate(() => {
          ending.abort(reason);
        });
        await expect(call).rejects.toBe(reason);
      },
    );
  });

  it('fails an event stream that ends, and survives one that nobody reads', async () => {
    await withServer(
      (request, response) => {
        response.setHeader('api-version', '1.41');
        if (request.url?.includes('/events') === true) {
          response.write('{"Type":"container","Action":"start"}\n{"Type"');
          setTimeout(() => {
            request.socket.destroy();
          }, 20);
        } else response.end('OK');
      },
      async (engine) => {
        const options = { sinceMs: 0, filters: {} };
        await engine.events(options, signal);
        const seen: string[] = [];
        const read = async (): Promise<void> => {
          for await (const event of await engine.events(options, signal)) seen.push(event.Action);
        };
        await expect(read()).rejects.toMatchObject({ code: 'engineUnavailable' });
        expect(seen).toEqual(['start']);
      },
    );
  });

  it('asks for the version again when the event stream broke, or when its own is refused', async () => {
    let engineVersion = '1.43';
    await withServer(
      (request, response) => {
        const url = request.url ?? '';
        response.setHeader('api-version', engineVersion);
        if (url.startsWith('/v') && !url.startsWith(`/v${engineVersion}/`)) {
          const asked = /^\/v([\d.]+)/.exec(url)?.[1] ?? '';
          const message = `client version ${asked} is too old. Minimum supported API version is ${engineVersion}, please upgrade your client to a newer version`;
          response.writeHead(400).end(JSON.stringify({ message }));
        } else if (url.includes('/events')) {
          response.flushHeaders();
          setTimeout(() => request.socket.destroy(), 20);
        } else response.end('{}');
      },
      async (engine) => {
        const read = async (): Promise<void> => {
          for await (const event of await engine.events({ sinceMs: 0, filters: {} }, signal))
            throw new Error(event.Action);
        };
        await expect(read()).rejects.toMatchObject({ code: 'engineUnavailable' });
        engineVersion = '1.44';
        await engine.info(signal);
        engineVersion = '1.42';
        await expect(engine.info(signal)).rejects.toMatchObject({ code: 'engineUnavailable' });
        await engine.info(signal);
      },
    );
  });

  it('speaks the oldest version of an engine that has dropped the preferred one', async () => {
    const paths: string[] = [];
    await withServer(
      (request, response) => {
        paths.push(request.url ?? '');
        response.setHeader('api-version', '1.60').end('{"MinAPIVersion":"1.52"}');
      },
      async (engine) => {
        await engine.info(signal);
      },
    );
    expect(paths).toEqual(['/_ping', '/version', '/v1.52/info']);
  });

  it.each([
    ['1.53', { Descriptor: {}, Identity: { Pull: [{ Repository: 'reg/a' }] } }, ['reg/a']],
    ['1.53', { Descriptor: {} }, []],
    ['1.53', {}, undefined],
    ['1.52', { Descriptor: {} }, undefined],
  ])('reads where an image came from in %s of %j', async (version, image, pulledFrom) => {
    await withServer(
      (_, response) => response.setHeader('api-version', version).end(JSON.stringify(image)),
      async (engine) => {
        expect((await engine.inspectImage('a', signal)).PulledFrom).toEqual(pulledFrom);
      },
    );
  });

  it('opens a connection for each ping, so that it notices a closed socket', async () => {
    const sockets = new Set<unknown>();
    await withServer(
      (request, response) => {
        sockets.add(request.socket);
        response.end('OK');
      },
      async (engine) => {
        for (let turn = 0; turn < 3; turn += 1) await engine.ping(signal);
      },
    );
    expect(sockets.size).toBe(3);
  });

  it.each([
    [503, '{"message":"error from registry: back soon"}'],
    [200, '{"errorDetail":{"code":503,"message":"error from registry: back soon"}}\n'],
  ])('does not take the 503 of a registry for a lost engine: %i %s', async (status, body) => {
    await withServer(
      (request, response) => {
        if (request.url === '/_ping') response.setHeader('api-version', '1.41').end('OK');
        else response.writeHead(status).end(body);
      },
      async (engine) => {
        await expect(engine.pullImage('app', '', signal).next()).rejects.toMatchObject({
          code: 'engineRefused',
          message: 'error from registry: back soon',
        });
      },
    );
  });
});
