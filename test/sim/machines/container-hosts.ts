import type { StreamListener } from '../../../common/ports/net.ts';
import type { FakeContainer } from '../../lib/fakes/engine/container.ts';
import type { FakeEngine } from '../../lib/fakes/engine/fake-engine.ts';
import type { MemoryNetwork } from '../../lib/fakes/memory-net.ts';

/** The TCP port on which every simulated container listens. */
export const containerPort = 80;

/** The Docker Engine's name for the ingress network, over which published ports reach tasks. */
const ingressName = 'shoal_ingress';

/**
 * The interval at which a container retries binding an address that another container still holds,
 * in virtual milliseconds.
 */
const retryMs = 500;

const taskIdLabel = 'com.docker.swarm.task.id';

/**
 * Gives every running container a host on the virtual network, at its `ingress` address. The host
 * responds with its task id and closes the connection. All engines share this network, like an
 * overlay.
 */
export class ContainerHosts {
  readonly #network: MemoryNetwork;
  /**
   * Called when two running containers have the same address. Returns true if the clash is allowed
   * and temporary.
   */
  readonly #clash: (address: string) => boolean;
  readonly #listeners = new Map<
    string,
    { readonly listener: StreamListener; readonly name: string }
  >();

  constructor(network: MemoryNetwork, clash: (address: string) => boolean) {
    this.#network = network;
    this.#clash = clash;
  }

  follow(engine: FakeEngine): void {
    engine.observe(({ kind, container }) => {
      if (kind === 'started') void this.#open(container);
      else this.#close(container);
    });
  }

  async #open(container: FakeContainer): Promise<void> {
    const address = container.endpoints[ingressName]?.IPAddress ?? '';
    if (address === '') return;
    while (!(await this.#listen(container, address)) && this.#clash(address)) {
      await this.#network.clock.sleep(retryMs, new AbortController().signal);
      if (container.status !== 'running') return;
    }
    if (container.status !== 'running') this.#close(container);
  }

  /**
   * Starts a container's TCP listener on `address`. Returns false if another container holds the
   * address.
   */
  async #listen(container: FakeContainer, address: string): Promise<boolean> {
    const name = `at ${address}`;
    const answer = new TextEncoder().encode(taskIdOf(container));
    try {
      const listener = await this.#network
        .host(name, [address])
        .listen({ kind: 'tcp', host: address, port: containerPort }, (stream) => {
          stream.start({
            data: () => undefined,
            end: () => undefined,
            drained: () => undefined,
            closed: () => undefined,
          });
          stream.write(answer);
          stream.end();
        });
      this.#listeners.set(container.id, { listener, name });
      return true;
    } catch {
      return false;
    }
  }

  #close(container: FakeContainer): void {
    const open = this.#listeners.get(container.id);
    if (open === undefined) return;
    this.#listeners.delete(container.id);
    void open.listener.close();
    this.#network.killProcesses(open.name);
  }
}

/** The id of a container's task; empty if it has none. */
export function taskIdOf(container: Readonly<FakeContainer>): string {
  return container.body.Labels?.[taskIdLabel] ?? '';
}
