// Tests the watchdog through the daemon's client, against a virtual proxy process that freezes.
import { describe, expect, it, onTestFinished } from 'vitest';
import type { Clock } from '../../../../common/ports/clock.ts';
import { noMetrics } from '../../../../common/ports/metrics.ts';
import { seededRandom } from '../../../../common/pure/random.ts';
import { newEndpoint, newEndpointSet } from '../../../../proto/gen/dispatcher.ts';
import { newPortConfig } from '../../../../proto/gen/specs.ts';
import { ProxyClient } from '../../../../worker/proxy/client.ts';
import { KeptLog } from '../../../lib/fakes/kept-log.ts';
import { MemoryDisk } from '../../../lib/fakes/memory-disk.ts';
import { MemoryNetwork } from '../../../lib/fakes/memory-net.ts';
import { completeUpdate, localNode, localServiceOf } from '../../../lib/worker/network-state.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';
import { VirtualProxyProcess } from '../../../lib/worker/virtual-proxy.ts';

const never = new AbortController().signal;
const web = newEndpointSet({
  serviceId: 'web',
  ports: [newPortConfig({ publishedPort: 8080, targetPort: 80 })],
  endpoints: [newEndpoint({ taskId: 'a', address: '10.0.0.1' })],
});

class Stage {
  readonly clock = new VirtualClock();
  readonly network = new MemoryNetwork({ clock: this.clock });
  readonly disk = new MemoryDisk({ random: seededRandom(1) });
  readonly process = new VirtualProxyProcess(this.network, 'node', this.disk);
  readonly log = new KeptLog();
  /** The argument of each request to kill the proxy. */
  readonly killRequests: (number | undefined)[] = [];
  countedKills = 0;
  canKill = true;
  #life = new AbortController();

  /** Starts a daemon, and through it a proxy that serves one port. */
  async serving(clock: Clock = this.clock): Promise<ProxyClient> {
    this.network.host('node', ['192.168.0.1']);
    await this.disk.makeDirectory('/proxy');
    const daemon = this.newDaemon(clock);
    await Promise.all([daemon.apply(1, [web], never), this.clock.advance(1_000)]);
    return daemon;
  }

  /** Ends the previous daemon, and starts another. */
  newDaemon(clock: Clock = this.clock): ProxyClient {
    this.#life.abort();
    const life = new AbortController();
    this.#life = life;
    onTestFinished(() => {
      life.abort();
    });
    const client = new ProxyClient({
      net: this.network.host('node'),
      clock,
      random: seededRandom(7),
      log: this.log,
      metrics: { ...noMetrics, counter: () => (by) => void (this.countedKills += by) },
      spawner: {
        spawn: () => this.process.spawn(),
        killFrozen: async (pid) => {
          this.killRequests.push(pid);
          if (!this.canKill) return undefined;
          await this.process.kill();
          return this.process.spawned;
        },
      },
      socketPath: this.process.socketPath,
      pid: 99,
      build: 'test',
    });
    void client.run(life.signal).catch(() => undefined);
    return client;
  }

  get errors(): string[] {
    return this.log.lines.filter(({ level }) => level === 'error').map(({ message }) => message);
  }
}

describe('the proxy watchdog', () => {
  it('leaves an idle proxy alone, and its checks do not count as traffic', async () => {
    const stage = new Stage();
    await stage.serving();
    await stage.clock.advance(600_000);
    expect(stage.killRequests).toEqual([]);
    expect(stage.process.proxy?.carriedBytes).toBe(0);
  });

  it('replaces a frozen proxy with one that has the current state', async () => {
    const stage = new Stage();
    const daemon = await stage.serving();
    const names = completeUpdate([localServiceOf('web', ['10.0.0.1'])]);
    await Promise.all([daemon.namesSink(localNode).apply(names, never), stage.clock.advance(10)]);
    const zone = stage.process.names?.zone;
    expect(zone).toBeDefined();
    stage.process.freeze();
    const applied = daemon.apply(2, [web], never);
    const certified = daemon.setCertificates({ certificates: [], challenges: [] }, never);
    await stage.clock.advance(19_000);
    expect(stage.killRequests).toEqual([]);
    await stage.clock.advance(6_000);
    expect([stage.killRequests, stage.countedKills]).toEqual([[1], 1]);
    expect(stage.errors).toEqual(['killed the proxy process because it stopped responding']);
    await Promise.all([applied, certified]);
    expect(daemon.status()).toMatchObject({ running: true, pid: 2, version: 2 });
    expect(stage.process.names?.zone).toEqual(zone);
  });

  it('counts only consecutive failed checks', async () => {
    const stage = new Stage();
    await stage.serving();
    for (let round = 0; round < 4; round += 1) {
      stage.process.freeze();
      await stage.clock.advance(16_000);
      stage.process.thaw();
      await stage.clock.advance(1);
    }
    expect(stage.killRequests).toEqual([]);
  });

  it('counts a suspension of both processes as one failed check', async () => {
    const stage = new Stage();
    let stallMs = 0;
    const daemon = await stage.serving({
      nowMs: () => stage.clock.nowMs(),
      wallMs: () => stage.clock.wallMs(),
      sleep: (ms, signal) => stage.clock.sleep(ms + stallMs, signal),
    });
    stage.process.freeze();
    stallMs = 3_600_000;
    await stage.clock.advance(4_000);
    stallMs = 0;
    // The daemon wakes up first, and finds its ping unanswered.
    await stage.clock.advance(3_605_000);
    stage.process.thaw();
    await stage.clock.advance(60_000);
    expect([stage.killRequests, daemon.status().pid]).toEqual([[], 1]);
  });

  it('replaces a proxy that is frozen when a new daemon connects', async () => {
    const stage = new Stage();
    await stage.serving();
    stage.process.freeze();
    const daemon = stage.newDaemon();
    await stage.clock.advance(19_000);
    expect(stage.killRequests).toEqual([]);
    await stage.clock.advance(3_000);
    expect([stage.killRequests, stage.countedKills]).toEqual([[undefined], 1]);
    expect(daemon.status()).toMatchObject({ running: true, pid: 2 });
    expect(stage.process.proxy?.status().version).toBe(1);
  });

  it('starts no successor for a proxy that was asked to stop', async () => {
    const stage = new Stage();
    const daemon = await stage.serving();
    stage.process.freeze();
    await Promise.all([daemon.stop(0, never), stage.clock.advance(60_000)]);
    expect([stage.killRequests, stage.process.spawned]).toEqual([[1], 1]);
  });

  it('reports a proxy that it cannot kill, and tries again', async () => {
    const stage = new Stage();
    await stage.serving();
    stage.canKill = false;
    stage.process.freeze();
    await stage.clock.advance(25_000);
    expect(stage.errors).toEqual([expect.stringContaining('cannot be identified or killed')]);
    expect([stage.countedKills, stage.process.spawned]).toEqual([0, 1]);
    stage.canKill = true;
    await stage.clock.advance(25_000);
    expect([stage.countedKills, stage.process.spawned]).toEqual([1, 2]);
  });
});
