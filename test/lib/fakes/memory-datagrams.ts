import { ShoalError } from '../../../common/pure/errors.ts';
import type {
  DatagramConnection,
  DatagramListener,
  DatagramReceiver,
  Datagrams,
  DatagramSink,
  UdpAddress,
} from '../../../worker/proxy/datagrams.ts';

/** A socket that the proxy has opened to a task. The test plays the task through `sink`. */
export interface MemoryFlow {
  readonly to: UdpAddress;
  readonly sink: DatagramSink;
  readonly sent: string[];
}

/** The UDP sockets of one host, without a network: the test plays the clients and the tasks. */
export class MemoryDatagrams implements Datagrams {
  /** The proxy's open UDP sockets to tasks, oldest first. */
  readonly flows: MemoryFlow[] = [];
  /** The datagrams that the proxy has sent to clients, as `host:port text`. */
  readonly replies: string[] = [];
  readonly #ports = new Map<number, (data: Uint8Array, from: UdpAddress) => void>();

  listen({ port }: UdpAddress, receive: DatagramReceiver): Promise<DatagramListener> {
    if (this.#ports.has(port)) {
      const fields = { reason: 'EADDRINUSE' };
      return Promise.reject(new ShoalError('unavailable', 'address is already in use', { fields }));
    }
    const listener: DatagramListener = {
      send: (data, to) => this.replies.push(`${to.host}:${String(to.port)} ${textOf(data)}`),
      close: () => this.#ports.delete(port),
    };
    this.#ports.set(port, (data, from) => {
      receive(data, from, listener);
    });
    return Promise.resolve(listener);
  }

  connect(to: UdpAddress, sink: DatagramSink): DatagramConnection {
    const flow: MemoryFlow = { to, sink, sent: [] };
    this.flows.push(flow);
    return {
      send: (data) => flow.sent.push(textOf(data)),
      close: () => {
        if (this.flows.includes(flow)) this.flows.splice(this.flows.indexOf(flow), 1);
      },
    };
  }

  /** Delivers a client's datagram to the listener on `port`, if there is one. */
  arrive(port: number, from: UdpAddress, text: string): void {
    this.#ports.get(port)?.(new TextEncoder().encode(text), from);
  }
}

function textOf(data: Uint8Array): string {
  return new TextDecoder().decode(data);
}
