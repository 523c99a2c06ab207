// Tests the daemon's client of the proxy process on a virtual network: start, adoption,
// acknowledgements, reconnection and replacement.
import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../../common/pure/random.ts';
import type { ByteStream } from '../../../../common/ports/net.ts';
import {
  newEndpoint,
  newEndpointSet,
  newNetworkUpdate,
  type EndpointSet,
} from '../../../../proto/gen/dispatcher.ts';
import {
  decodeToProxy,
  encodeFromProxy,
  newFromProxy,
  newProxyHello,
  type ProxyHello,
  newProxyHttp,
  newProxyRoute,
} from '../../../../proto/gen/node.ts';
import { newRouteGuards, newPortConfig, PortProtocol } from '../../../../proto/gen/specs.ts';
import { Channel, proxyProtocol } from '../../../../worker/proxy/channel.ts';
import { ProxyClient, type ProxySpawner } from '../../../../worker/proxy/client.ts';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { KeptLog } from '../../../lib/fakes/kept-log.ts';
import { MemoryDisk } from '../../../lib/fakes/memory-disk.ts';
import { MemoryNetwork } from '../../../lib/fakes/memory-net.ts';
import {
  completeUpdate,
  localNode,
  localServiceOf,
  memberOf,
  serviceOf,
} from '../../../lib/worker/network-state.ts';
import { StreamPeer } from '../../../lib/peers/stream-peer.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';
import { VirtualProxyProcess } from '../../../lib/worker/virtual-proxy.ts';
import { maxProxyFrameBytes } from '../../../../worker/proxy/frames.ts';
import { head, route } from './http/stage.ts';

const never = new AbortController().signal;

class Stage {
  readonly clock = new VirtualClock();
  readonly network = new MemoryNetwork({ clock: this.clock });
  readonly disk = new MemoryDisk({ random: seededRandom(1) });
  readonly process = new VirtualProxyProcess(this.network, 'node', this.disk);
  readonly log = new KeptLog();
  #life = new AbortController();

  async prepare(): Promise<this> {
    this.network.host('node', ['192.168.0.1']);
    await this.disk.makeDirectory('/proxy');
    return this;
  }

  daemon(spawner: ProxySpawner = this.process): ProxyClient {
    const client = new ProxyClient({
      net: this.network.host('node'),
      clock: this.clock,
      random: seededRandom(7),
      log: this.log,
      spawner,
      socketPath: this.process.socketPath,
      pid: 99,
      build: 'test',
    });
    void client.run(this.#life.signal).catch(() => undefined);
    return client;
  }

  /** Advances virtual time by up to `ms`, until `work` settles. */
  async during<T>(work: Promise<T>, ms = 30_000): Promise<T> {
    let isDone = false;
    const watched = work.finally(() => {
      isDone = true;
    });
    watched.catch(() => undefined);
    await this.clock.advanceUntil(() => isDone, ms);
    return await watched;
  }

  /** Stops the daemons; the proxy keeps running. */
  end(): void {
    this.#life.abort(new Error('daemon ends'));
    this.#life = new AbortController();
  }
}

function webSet(port = 8080): EndpointSet {
  return newEndpointSet({
    serviceId: 'web',
    ports: [newPortConfig({ publishedPort: port, targetPort: 80 })],
    endpoints: [newEndpoint({ taskId: 'a', address: '10.0.0.1' })],
  });
}

const helloOf070 = {
  tellsDrained: true,
  hasNamedRoutes: true,
  hasOwnNames: true,
  hasRouteRules: true,
};

describe('ProxyClient', () => {
  it('acknowledges at once, and starts nothing, while no port has to be served', async () => {
    const stage = await new Stage().prepare();
    const daemon = stage.daemon();
    const sctp = newPortConfig({ publishedPort: 53, targetPort: 53, protocol: PortProtocol.sctp });
    const acknowledge = await stage.during(
      daemon.apply(4, [newEndpointSet({ ports: [sctp] })], never),
    );
    expect(acknowledge.version).toBe(4);
    expect(acknowledge.failures.map(({ port }) => port)).toEqual([53]);
    expect(stage.process.spawned).toBe(0);
    expect((await stage.during(daemon.stats(never))).connectionsOpen).toBe(0);
    stage.end();
  });

  it('starts a proxy with the first published port, and only one', async () => {
    const stage = await new Stage().prepare();
    const daemon = stage.daemon();
    const first = daemon.apply(1, [webSet()], never);
    const second = daemon.apply(2, [webSet()], never);
    expect((await stage.during(second)).version).toBe(2);
    expect((await first).version).toBeGreaterThanOrEqual(1);
    expect(stage.process.spawned).toBe(1);
    expect(daemon.status()).toEqual({ running: true, pid: 1, version: 2, failures: [] });
    stage.end();
  });

  it.each([
    ['at once between two reports', false],
    ['only from the report that it has asked for', true],
  ])('learns of a held request %s', async (_name, isAsking) => {
    const stage = await new Stage().prepare();
    const daemon = stage.daemon();
    const http = newProxyHttp({ httpPort: 80, routes: [route([], { holdsRequests: true })] });
    await stage.during(daemon.apply(1, [], never, http));
    await stage.during(daemon.nextTraffic(true, never));
    const news: string[] = [];
    void daemon.whenHeld(never).then(() => news.push('held'));
    if (isAsking) void daemon.nextTraffic(false, never).then(() => news.push('report'));
    const net = stage.network.host('client', ['192.168.0.9']);
    const dialled = net.dial({ kind: 'tcp', host: '192.168.0.1', port: 80 }, never);
    new StreamPeer(await stage.during(dialled)).say(head());
    await stage.clock.advance(10);
    expect(news).toEqual([isAsking ? 'report' : 'held']);
    stage.end();
  });

  it('adopts a proxy that runs, and takes its ports away when nothing is published any more', async () => {
    const stage = await new Stage().prepare();
    const first = stage.daemon();
    await stage.during(first.apply(1, [webSet()], never));
    stage.end();
    await stage.clock.advance(1_000);
    const second = stage.daemon();
    expect((await stage.during(second.apply(2, [], never))).version).toBe(2);
    expect(stage.process.spawned).toBe(1);
    expect(stage.process.proxy?.status().version).toBe(2);
    stage.end();
  });

  it('starts it again when it dies, and an apply meanwhile is answered by the new one', async () => {
    const stage = await new Stage().prepare();
    const daemon = stage.daemon();
    await stage.during(daemon.apply(1, [webSet()], never));
    await stage.process.kill();
    const acknowledge = await stage.during(daemon.apply(2, [webSet(9090)], never));
    expect(acknowledge.version).toBe(2);
    expect(stage.process.spawned).toBe(2);
    expect(stage.process.log.lines.map(({ message }) => message)).toContain(
      'restored the endpoints of the previous run',
    );
    stage.end();
  });

  it('tells why no proxy runs, tries with growing pauses, and answers once one does', async () => {
    const stage = await new Stage().prepare();
    let attempts = 0;
    const daemon = stage.daemon({
      spawn: () => {
        attempts += 1;
        if (attempts > 4) return stage.process.spawn();
        return Promise.reject(new ShoalError('unavailable', 'no room'));
      },
    });
    const applying = daemon.apply(1, [webSet()], never);
    await stage.clock.advance(10);
    expect(daemon.status()).toMatchObject({ running: false, error: 'no room' });
    expect((await stage.during(applying)).version).toBe(1);
    expect(attempts).toBe(5);
    expect(stage.clock.nowMs()).toBeGreaterThan(500);
    expect(daemon.status().error).toBeUndefined();
    stage.end();
  });

  it('refuses endpoints that no frame holds, and goes on with the next, also after a restart', async () => {
    const stage = await new Stage().prepare();
    const daemon = stage.daemon();
    await stage.during(daemon.apply(1, [webSet()], never));
    const serviceName = 'x'.repeat(maxProxyFrameBytes);
    const tooLong = daemon.apply(2, [{ ...webSet(), serviceName }], never);
    await expect(stage.during(tooLong)).rejects.toMatchObject({ code: 'limitExceeded' });
    await stage.process.kill();
    await stage.clock.advance(1_000);
    expect(daemon.status()).toMatchObject({ running: true, pid: 2, version: 1 });
    expect((await stage.during(daemon.apply(3, [webSet()], never))).version).toBe(3);
    stage.end();
  });

  it('reports later that a port could be bound at last', async () => {
    const stage = await new Stage().prepare();
    const rival = await stage.network
      .host('node')
      .listen({ kind: 'tcp', host: '', port: 8080 }, () => undefined);
    const daemon = stage.daemon();
    const { failures } = await stage.during(daemon.apply(1, [webSet()], never));
    expect(failures.map(({ error }) => error)).toEqual(['address is already in use']);
    await rival.close();
    await stage.clock.advance(30_000);
    expect(daemon.status()).toMatchObject({ version: 1, failures: [] });
    stage.end();
  });

  it('stops the proxy, after which the next publication starts another', async () => {
    const stage = await new Stage().prepare();
    const daemon = stage.daemon();
    await stage.during(daemon.apply(1, [webSet()], never));
    await stage.during(daemon.stop(1_000, never));
    expect(daemon.status()).toMatchObject({ running: false, pid: 0 });
    expect(await stage.disk.exists(stage.process.snapshotPath)).toBe(false);
    await stage.during(daemon.apply(2, [webSet()], never));
    expect(daemon.status()).toMatchObject({ running: true, pid: 2, version: 2 });
    stage.end();
  });

  it('stops nothing when nothing runs', async () => {
    const stage = await new Stage().prepare();
    await stage.during(stage.daemon().stop(1_000, never));
    expect(stage.process.spawned).toBe(0);
    stage.end();
  });

  it('asks a proxy of another version to drain, and starts its own in its place', async () => {
    const stage = await new Stage().prepare();
    const old = await OldProxy.listen(stage, proxyProtocol + 1);
    const daemon = stage.daemon();
    const { version } = await stage.during(daemon.apply(5, [webSet()], never));
    expect(version).toBe(5);
    expect(old.messages).toEqual(['hello', 'stop']);
    expect(daemon.status()).toMatchObject({ running: true, pid: 1 });
    stage.end();
  });

  it.each([
    ['0.3.0', proxyProtocol - 1, { tellsDrained: true }],
    ['0.5.0', proxyProtocol, { tellsDrained: true }],
    ['0.6.0', proxyProtocol, { tellsDrained: true, hasNamedRoutes: true }],
  ])('replaces the proxy of %s before the agent has said anything', async (_, protocol, hello) => {
    const stage = await new Stage().prepare();
    const old = await OldProxy.listen(stage, protocol, hello);
    const daemon = stage.daemon();
    await stage.clock.advance(1000);
    expect(old.messages).toEqual(['hello', 'stop']);
    expect(daemon.status()).toMatchObject({ running: true, pid: 1 });
    stage.end();
  });

  it('keeps the proxy of 0.7.0 until a route needs a newer one', async () => {
    const stage = await new Stage().prepare();
    const old = await OldProxy.listen(stage, 9, helloOf070);
    const daemon = stage.daemon();
    await stage.clock.advance(1000);
    expect(daemon.status()).toMatchObject({ running: true, pid: 4711 });
    expect(old.messages).not.toContain('stop');
    const route = newProxyRoute({ guards: newRouteGuards({ authSecret: 's' }) });
    const http = newProxyHttp({ httpPort: 81, routes: [route] });
    expect(await stage.during(daemon.apply(5, [], never, http))).toMatchObject({ version: 5 });
    expect(old.messages.at(-1)).toBe('stop');
    expect(old.messages).not.toContain('endpoints');
    stage.end();
  });

  it('keeps the proxy of 0.7.0 until another stack has a name that a local stack declares', async () => {
    const stage = await new Stage().prepare();
    const old = await OldProxy.listen(stage, proxyProtocol, helloOf070);
    const sink = stage.daemon().namesSink(localNode);
    await stage.clock.advance(1000);
    const own = {
      ...localServiceOf('shop_web', ['127.50.0.1']),
      stack: 'shop',
      declaredNames: ['redis'],
    };
    const first = sink.apply(completeUpdate([own]), never);
    await stage.clock.advance(1000);
    expect(old.messages).toContain('names');
    expect(old.messages).not.toContain('stop');
    old.messages.length = 0;
    const other = serviceOf('blog_redis', [], { vips: ['127.50.0.2'], aliases: ['redis'] });
    const second = sink.apply(newNetworkUpdate({ put: [{ ...other, stack: 'blog' }] }), never);
    await stage.during(Promise.all([first, second]));
    expect([old.messages, stage.process.spawned]).toEqual([['hello', 'stop'], 1]);
    stage.end();
  });

  it('gives up waiting when its signal aborts, and still gets there', async () => {
    const stage = await new Stage().prepare();
    const daemon = stage.daemon();
    const impatient = new AbortController();
    const applying = daemon.apply(1, [webSet()], impatient.signal);
    impatient.abort(new Error('no patience'));
    await expect(applying).rejects.toThrow('no patience');
    await stage.clock.advance(1_000);
    expect(daemon.status()).toMatchObject({ running: true, version: 1 });
    stage.end();
  });
});

describe('the sink for service names', () => {
  const remote = serviceOf('db', [memberOf('db.1.a', ['127.50.0.1'])]);
  const local = localServiceOf('web', ['127.50.0.9']);

  function lookup(stage: Stage, name: string): string | undefined {
    const zone = stage.process.names?.zone;
    const client = zone?.client('127.50.0.9');
    return client && zone?.lookup(client, name).kind;
  }

  it('starts the proxy with the first local member outside the ingress network', async () => {
    const stage = await new Stage().prepare();
    const sink = stage.daemon().namesSink(localNode);
    await stage.during(
      sink.apply(completeUpdate([remote, localServiceOf('edge', ['127.49.0.9'])]), never),
    );
    expect(stage.process.spawned).toBe(0);
    await stage.during(sink.apply(newNetworkUpdate({ put: [local] }), never));
    expect([stage.process.spawned, lookup(stage, 'db')]).toEqual([1, 'addresses']);
    stage.end();
  });

  it('replaces the records of an adopted proxy with its first update', async () => {
    const stage = await new Stage().prepare();
    await stage.during(
      stage
        .daemon()
        .namesSink(localNode)
        .apply(completeUpdate([remote, local]), never),
    );
    stage.end();
    await stage.clock.advance(1_000);
    await stage.during(
      stage
        .daemon()
        .namesSink(localNode)
        .apply(completeUpdate([local]), never),
    );
    expect([stage.process.spawned, lookup(stage, 'db')]).toEqual([1, 'forward']);
    stage.end();
  });

  it('fails while no proxy can be started, and holds up no change of ports', async () => {
    const stage = await new Stage().prepare();
    const daemon = stage.daemon({
      spawn: () => Promise.reject(new ShoalError('unavailable', 'no memory')),
    });
    const applying = daemon.namesSink(localNode).apply(completeUpdate([local]), never);
    await expect(stage.during(applying)).rejects.toThrow('has not applied the DNS records');
    expect((await stage.during(daemon.apply(1, [], never))).version).toBe(1);
    stage.end();
  });
});

describe('the end of a task’s connections', () => {
  async function connected(stage: Stage): Promise<StreamPeer> {
    const net = stage.network.host('a', ['10.0.0.1']);
    await net.listen({ kind: 'tcp', host: '', port: 80 }, (stream) => new StreamPeer(stream));
    const dialled = stage.network
      .host('client', ['192.168.0.9'])
      .dial({ kind: 'tcp', host: '192.168.0.1', port: 8080 }, never);
    await stage.clock.advance(10);
    return new StreamPeer(await dialled);
  }

  it('is told by the proxy, once, without asking again', async () => {
    const stage = await new Stage().prepare();
    const daemon = stage.daemon();
    await stage.during(daemon.apply(1, [webSet()], never));
    const client = await connected(stage);
    const waits = [new Ending(daemon), new Ending(daemon)];
    await stage.clock.advance(60_000);
    expect(waits.map(({ outcome }) => outcome)).toEqual([undefined, undefined]);
    client.stream.destroy();
    await stage.clock.advance(10);
    expect(waits.map(({ outcome }) => outcome)).toEqual(['drained', 'drained']);
    expect(await outcomeOf(stage, new Ending(daemon))).toBe('drained');
    stage.end();
  });

  it('is told to the next daemon as well', async () => {
    const stage = await new Stage().prepare();
    const first = stage.daemon();
    await stage.during(first.apply(1, [webSet()], never));
    const client = await connected(stage);
    const waiting = new Ending(first);
    await stage.clock.advance(10);
    stage.end();
    await stage.clock.advance(1_000);
    const next = new Ending(stage.daemon());
    await stage.clock.advance(1_000);
    expect(next.outcome).toBeUndefined();
    client.stream.destroy();
    await stage.clock.advance(10);
    expect([waiting.outcome, next.outcome]).toEqual([undefined, 'drained']);
    stage.end();
  });

  it('is there when no proxy runs, and when the one that carried them died', async () => {
    const stage = await new Stage().prepare();
    const daemon = stage.daemon();
    expect(await outcomeOf(stage, new Ending(daemon))).toBe('drained');
    await stage.during(daemon.apply(1, [webSet()], never));
    await connected(stage);
    const waiting = new Ending(daemon);
    await stage.clock.advance(10);
    expect(waiting.outcome).toBeUndefined();
    await stage.process.kill();
    await stage.clock.advance(1_000);
    expect(waiting.outcome).toBe('drained');
    stage.end();
  });

  it('can be given up', async () => {
    const stage = await new Stage().prepare();
    const daemon = stage.daemon();
    await stage.during(daemon.apply(1, [webSet()], never));
    await connected(stage);
    const impatient = new AbortController();
    const waiting = new Ending(daemon, impatient.signal);
    await stage.clock.advance(10);
    impatient.abort(new Error('no patience'));
    expect(await outcomeOf(stage, waiting)).toBe('no patience');
    stage.end();
  });
});

/** Waits for the end of the connections to task `a`. */
class Ending {
  /** The drain's outcome: `drained`, or its error message. */
  outcome: string | undefined;

  constructor(daemon: ProxyClient, signal: AbortSignal = never) {
    daemon.drained('a', signal).then(
      () => {
        this.outcome = 'drained';
      },
      (error: unknown) => {
        this.outcome = error instanceof Error ? error.message : String(error);
      },
    );
  }
}

async function outcomeOf(stage: Stage, ending: Ending): Promise<string | undefined> {
  await stage.clock.advance(100);
  return ending.outcome;
}

/**
 * A fake proxy of an old version, which speaks only the messages that every version understands.
 */
class OldProxy {
  readonly messages: string[] = [];

  /** Starts one that listens on the stage's control socket until it is asked to stop. */
  static async listen(
    stage: Stage,
    protocol: number,
    hello: Partial<ProxyHello> = {},
  ): Promise<OldProxy> {
    const old = new OldProxy();
    const address = { kind: 'unix', path: stage.process.socketPath } as const;
    const listener = await stage.network.host('node').listen(address, (stream) => {
      old.#accept(
        stream,
        newProxyHello({ protocol, pid: 4711, ...hello }),
        () => void listener.close(),
      );
    });
    return old;
  }

  #accept(stream: ByteStream, value: ProxyHello, onStop: () => void): void {
    const channel = new Channel(stream, {
      message: (payload) => {
        const kind = decodeToProxy(payload).message?.kind ?? 'unknown';
        this.messages.push(kind);
        if (kind === 'stop') onStop();
      },
      closed: () => undefined,
    });
    channel.send(encodeFromProxy(newFromProxy({ message: { kind: 'hello', value } })));
  }
}
