import { asId, type NodeId } from '../../../common/pure/ids.ts';
import type { Random } from '../../../common/pure/random.ts';
import { FakeEngine } from '../../lib/fakes/engine/fake-engine.ts';
import { FakeKernel } from '../../lib/fakes/kernel/fake-kernel.ts';
import { MemoryDisk } from '../../lib/fakes/memory-disk.ts';
import type { MemoryNetwork } from '../../lib/fakes/memory-net.ts';
import { VirtualProxyProcess } from '../../lib/worker/virtual-proxy.ts';
import type { ContainerHosts } from './container-hosts.ts';
import type { Daemon } from './daemon.ts';
import { composeImages } from '../compose/images.ts';
import { Incarnation } from './incarnation.ts';
import { simImages } from './images.ts';
import { NodeLink } from '../network/links.ts';
import type { Machine } from './machine.ts';
import { NodeSpace } from './node-space.ts';
import type { SimOptions } from '../runner/options.ts';
import type { SimClock } from '../runner/sim-clock.ts';
import { MemoryFiles } from '../../lib/fakes/memory-files.ts';
import { NodeCopies } from '../volumes/node-copies.ts';
import type { ContainerProbe } from '../../../proto/ports/container-probe.ts';
import { override } from '../planted/override.ts';

export interface SimNodeParts {
  readonly index: number;
  readonly options: SimOptions;
  readonly clock: SimClock;
  readonly random: Random;
  readonly network: MemoryNetwork;
  readonly hosts: ContainerHosts;
  /** Called with the bytes of every write to one of the machine's disks. */
  readonly written: (place: string, bytes: Uint8Array) => void;
}

/**
 * One simulated machine, with the state that outlives its daemon: engine, disks, proxy process,
 * network link and clock skew.
 */
export class SimNode implements Machine {
  readonly index: number;
  readonly name: string;
  readonly address: string;
  /** The machine's node id in the cluster; empty until it has joined. */
  nodeId: NodeId = asId('');
  readonly random: Random;
  readonly engine: FakeEngine;
  readonly kernel: FakeKernel;
  readonly proxy: VirtualProxyProcess;
  readonly link: NodeLink;
  disk: MemoryDisk;
  readonly space: NodeSpace;
  readonly files: MemoryFiles = new MemoryFiles();
  readonly volumes: NodeCopies;
  containerProbe: ContainerProbe | undefined;
  /** True if the node was a manager when its role was last observed. */
  isManager: boolean;
  /**
   * True if the cluster was recovered without this manager, so its state belongs to the old
   * incarnation.
   */
  isLeftBehind = false;
  daemon: Daemon | undefined;
  /** The number of times that this machine's daemon has been started. */
  runs = 0;
  skewMs: number;
  /** True while the machine has power. */
  isOn = true;
  boots = 0;
  isEngineUp = true;
  /** True while the engine cannot start. */
  isEngineBroken = false;
  /**
   * Extra latency added to the upper bound of each disk call on this machine, in virtual
   * milliseconds.
   */
  diskSlowMs = 0;
  /** The time that each durable write takes in addition. */
  syncMs = 0;
  /** Paused while the machine's containers stand still. */
  readonly processes: Incarnation = new Incarnation();
  readonly storage: Incarnation = new Incarnation();
  wokeUp: Machine['wokeUp'];
  /** The virtual time at which this machine's daemon last started. */
  bootedAtMs = 0;
  /** The ids of all dispatcher sessions that this machine's daemons have had, oldest first. */
  readonly sessionIds: string[] = [];
  /** If set, the daemon is killed after `left` more engine calls of the kind `call`. */
  killAt: { readonly call: string; left: number } | undefined;
  readonly #network: MemoryNetwork;
  readonly #newDisk: () => MemoryDisk;

  constructor(parts: SimNodeParts) {
    const { index, options, clock, network } = parts;
    this.index = index;
    this.isManager = index < options.managers;
    this.name = `n${index}`;
    this.address = `192.168.0.${index + 1}`;
    this.random = parts.random.fork(this.name);
    this.#network = network;
    network.host(this.name, [this.address]);
    this.engine = new FakeEngine({
      // An engine reads the clock of its machine.
      clock: override(clock, { wallMs: () => Math.floor(clock.wallMs() + (this.skewMs ?? 0)) }),
      random: this.random.fork('engine'),
      hostname: this.name,
      images: options.composeSteps > 0 ? composeImages : simImages,
      faults: engineFaults(options),
    });
    this.kernel = new FakeKernel({ engine: this.engine, address: this.address });
    this.space = new NodeSpace(this.engine);
    this.volumes = new NodeCopies(this.engine, clock, this.space);
    if (options.composeSteps === 0) parts.hosts.follow(this.engine);
    const diskRandom = this.random.fork('disk');
    const latency = this.random.fork('disk latency');
    const written = (path: string, bytes: Uint8Array): void => {
      parts.written(`${path} on ${this.name}`, bytes);
    };
    this.#newDisk = () =>
      new MemoryDisk({
        random: diskRandom,
        clock,
        written,
        space: this.space,
        latencyMs: (operation) =>
          latency.unit() * (options.diskMs + this.diskSlowMs) +
          (operation.startsWith('sync') ? this.syncMs : 0),
        stalled: () => (this.storage.isPaused ? this.storage.pass() : undefined),
      });
    this.disk = this.#newDisk();
    const proxyDisk = new MemoryDisk({ random: diskRandom.fork('proxy'), clock, written });
    this.proxy = new VirtualProxyProcess(network, this.name, proxyDisk);
    // The proxy's disk has no latency, so the directory is created without advancing virtual time
    // and need not be awaited.
    void proxyDisk.makeDirectory('/proxy');
    const rates = { delayMs: options.linkMs, breaks: options.linkBreaks };
    this.link = new NodeLink(this.random.fork('link'), rates);
    this.skewMs = (this.random.fork('skew').unit() - 0.5) * options.skewMs;
  }

  /**
   * Kills only the daemon, like `kill -9`. Its writes survive, and the containers and the proxy
   * keep running.
   */
  killDaemon(): void {
    this.daemon?.kill(true);
    this.daemon = undefined;
    this.disk = this.disk.crash('kept');
  }

  /**
   * Cuts the machine's power: all its processes and containers end, and some unsynced writes are
   * lost.
   */
  losePower(): void {
    this.isOn = false;
    this.boots += 1;
    this.isEngineUp = false;
    this.daemon?.kill(false);
    this.daemon = undefined;
    this.disk = this.disk.crash('cut');
    this.files.clear();
    this.volumes.losePower();
    this.#network.stopHost(this.name);
    void this.proxy.kill();
    this.engine.stop();
    this.kernel.reboot();
  }

  /** Powers the machine off and erases all its state. */
  destroy(): void {
    this.losePower();
    this.nodeId = asId('');
    this.isManager = false;
    this.disk = this.#newDisk();
    for (const { id } of this.engine.containers()) this.engine.dropContainer(id);
    this.volumes.destroy();
  }

  restorePower(): void {
    this.isOn = true;
    this.#network.startHost(this.name);
    this.startEngine();
  }

  startEngine(): void {
    if (!this.isOn || this.isEngineUp || this.isEngineBroken) return;
    this.isEngineUp = true;
    this.engine.start();
  }
}

function engineFaults(options: SimOptions): {
  readonly refusedCalls: number;
  readonly lostAnswers: number;
  readonly callMsMax: number;
  readonly eventMsMax: number;
} {
  return {
    refusedCalls: options.refusedCalls,
    lostAnswers: options.lostAnswers,
    callMsMax: options.engineCallMs,
    eventMsMax: options.engineEventMs,
  };
}
