// The proxy with HTTP routes on a virtual network, where tests write and read the raw bytes of both sides.
import { seededRandom } from '../../../../../common/pure/random.ts';
import { newProxyHttp, type ProxyHttp, type ProxyRoute } from '../../../../../proto/gen/node.ts';
import { Proxy } from '../../../../../worker/proxy/proxy.ts';
import { KeptLog } from '../../../../lib/fakes/kept-log.ts';
import { MemoryDatagrams } from '../../../../lib/fakes/memory-datagrams.ts';
import { memoryHttpPlatform } from '../../../../lib/fakes/memory-http-platform.ts';
import { MemoryNetwork } from '../../../../lib/fakes/memory-net.ts';
import { routeTo } from '../../../../lib/worker/proxy-routes.ts';
import { StreamPeer } from '../../../../lib/peers/stream-peer.ts';
import { VirtualClock } from '../../../../lib/fakes/virtual-clock.ts';

export const never: AbortSignal = new AbortController().signal;
export const ok = 'HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok';

/** The head of a request for web.test, with further header lines. */
export function head(start = 'GET /', ...lines: string[]): string {
  return [`${start} HTTP/1.1`, 'Host: web.test', ...lines, '', ''].join('\r\n');
}

/** Builds an HTTP route to the tasks with the given numbers. */
export function route(
  tasks: readonly number[],
  fields: Partial<ProxyRoute> = {},
  host = 'web.test',
): ProxyRoute {
  const backends = tasks.map((task) => ({ taskId: `task${task}`, address: `10.0.0.${task}` }));
  return routeTo(host, { port: 80, backends }, fields);
}

/** The status codes of all responses that a client has received. */
export function statuses(client: StreamPeer): number[] {
  return Array.from(client.text.matchAll(/HTTP\/1\.1 (\d{3}) /g), (match) => Number(match[1]));
}

/** A request head that a task has received. */
interface Arrival {
  readonly task: number;
  readonly peer: StreamPeer;
  readonly text: string;
}

export class Stage implements AsyncDisposable {
  readonly clock: VirtualClock = new VirtualClock();
  readonly network: MemoryNetwork = new MemoryNetwork({ clock: this.clock });
  readonly accessLog: string[] = [];
  readonly platform = memoryHttpPlatform(this.accessLog);
  readonly proxy: Proxy;
  readonly arrivals: Arrival[] = [];
  /** What the tasks do when a request head arrives. */
  answer: (arrival: Arrival) => unknown = ({ peer }) => peer.say(ok);

  constructor(openFilesMax = Infinity) {
    this.proxy = new Proxy({
      net: this.network.host('node', ['192.168.0.1']),
      datagrams: new MemoryDatagrams(),
      http: this.platform,
      clock: this.clock,
      random: seededRandom(1),
      log: new KeptLog(),
      openFilesMax,
    });
  }

  /** Starts tasks 1 to `count`, and routes web.test to them. */
  static async start(
    count: number,
    fields: Partial<ProxyRoute> = {},
    openFilesMax?: number,
  ): Promise<Stage> {
    const stage = new Stage(openFilesMax);
    const tasks = Array.from({ length: count }, (_, index) => index + 1);
    for (const task of tasks) await stage.#listen(task);
    await stage.route([route(tasks, fields)]);
    return stage;
  }

  /** The task's side of the connection that carried the latest request. */
  get task(): StreamPeer {
    const peer = this.arrivals.at(-1)?.peer;
    if (peer === undefined) throw new Error('no request has reached a task');
    return peer;
  }

  async route(routes: ProxyRoute[], fields: Partial<ProxyHttp> = {}): Promise<void> {
    await this.proxy.apply(
      1,
      [],
      never,
      newProxyHttp({ routes, httpPort: 80, httpsPort: 443, ...fields }),
    );
    await this.clock.advance(0);
  }

  /** Connects from 192.168.0.9 and sends `text`. */
  async send(text: string): Promise<StreamPeer> {
    const net = this.network.host('client', ['192.168.0.9']);
    const dialling = net.dial({ kind: 'tcp', host: '192.168.0.1', port: 80 }, never);
    await this.clock.advance(0);
    const client = new StreamPeer(await dialling);
    await this.say(client, text);
    return client;
  }

  async say(peer: StreamPeer, text: string): Promise<void> {
    if (text !== '') peer.say(text);
    await this.clock.advance(0);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.proxy[Symbol.asyncDispose]();
  }

  async #listen(task: number): Promise<void> {
    const net = this.network.host(`task${task}`, [`10.0.0.${task}`]);
    await net.listen({ kind: 'tcp', host: '', port: 80 }, (stream) => {
      const peer = new StreamPeer(stream);
      peer.onData = (text) => {
        if (!/^[A-Z_-]+ \S+ HTTP\/1.1\r\n/.test(text)) return;
        this.arrivals.push({ task, peer, text });
        this.answer({ task, peer, text });
      };
    });
  }
}
