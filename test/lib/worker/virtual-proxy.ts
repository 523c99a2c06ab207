import { seededRandom } from '../../../common/pure/random.ts';
import type { Disk } from '../../../common/ports/disk.ts';
import type { ByteStream, StreamListener } from '../../../common/ports/net.ts';
import { newDnsStats } from '../../../proto/gen/node.ts';
import type { ProxySpawner } from '../../../worker/proxy/client.ts';
import { ProxyControl } from '../../../worker/proxy/control.ts';
import { NameTable } from '../../../worker/proxy/name-table.ts';
import { Proxy } from '../../../worker/proxy/proxy.ts';
import { EndpointsFile } from '../../../worker/proxy/endpoints-file.ts';
import { KeptLog } from '../fakes/kept-log.ts';
import { MemoryDatagrams } from '../fakes/memory-datagrams.ts';
import { memoryHttpPlatform } from '../fakes/memory-http-platform.ts';
import type { MemoryNetwork } from '../fakes/memory-net.ts';

const never = new AbortController().signal;

/** Runs the production proxy code for one host of a virtual network, inside the test process. */
export class VirtualProxyProcess implements ProxySpawner {
  readonly socketPath = '/proxy/proxy.sock';
  readonly snapshotPath = '/proxy/endpoints.bin';
  readonly log = new KeptLog();
  readonly #network: MemoryNetwork;
  readonly #host: string;
  readonly #disk: Disk;
  #listener: StreamListener | undefined;
  /** The number of proxy processes started so far, which is also the newest one's pid. */
  spawned = 0;
  /** The running proxy; undefined while its process is stopped. */
  proxy: Proxy | undefined;
  /** The DNS records of the running process. There is no DNS server: ask `names.zone`. */
  names: NameTable | undefined;
  #control: ProxyControl | undefined;
  #controlStream: ByteStream | undefined;
  #isFrozen = false;

  constructor(network: MemoryNetwork, host: string, disk: Disk) {
    this.#network = network;
    this.#host = host;
    this.#disk = disk;
  }

  async spawn(): Promise<void> {
    this.spawned += 1;
    this.#isFrozen = false;
    const net = this.#network.host(this.#host);
    const random = seededRandom(this.spawned);
    const proxy = new Proxy({
      http: memoryHttpPlatform(),
      net,
      datagrams: new MemoryDatagrams(),
      clock: this.#network.clock,
      random,
      log: this.log,
    });
    const names = new NameTable();
    const control = new ProxyControl({
      proxy,
      names,
      dnsStats: newDnsStats,
      snapshot: new EndpointsFile(this.#disk, this.snapshotPath, this.log),
      log: this.log,
      pid: this.spawned,
      build: 'virtual',
      stop: (graceMs) => {
        void this.#stop(graceMs);
      },
    });
    this.proxy = proxy;
    this.names = names;
    this.#control = control;
    await control.restore(never);
    // If the proxy was killed during startup, it must not open its control socket.
    if (this.#control !== control) return;
    this.#listener = await net.listen({ kind: 'unix', path: this.socketPath }, (stream) => {
      if (this.#isFrozen) return;
      this.#controlStream = stream;
      control.accept(stream);
    });
  }

  /** Stops responding on the control socket. New connections succeed, but never get a hello. */
  freeze(): void {
    this.#isFrozen = true;
    this.#controlStream?.pause();
  }

  thaw(): void {
    this.#isFrozen = false;
    this.#controlStream?.resume();
  }

  /** Ends the process as by SIGKILL, and with it every stream of its host. */
  async kill(): Promise<void> {
    this.#network.killProcesses(this.#host);
    await this.#dispose();
  }

  async #stop(graceMs: number): Promise<void> {
    const stopping = this.proxy?.stop(graceMs, never);
    await this.#listener?.close();
    await stopping;
    await this.#dispose();
  }

  async #dispose(): Promise<void> {
    const proxy = this.proxy;
    const control = this.#control;
    this.proxy = undefined;
    this.names = undefined;
    this.#control = undefined;
    await control?.[Symbol.asyncDispose]();
    await proxy?.[Symbol.asyncDispose]();
  }
}
