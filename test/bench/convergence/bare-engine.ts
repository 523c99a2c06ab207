import type { EngineClient } from '../../../common/platform/engine/client.ts';
import type { ContainerCreateBody } from '../../../common/ports/engine-api.ts';
import { limits } from '../../../common/pure/limits.ts';
import { testImage } from '../../integration/lib/test-image.ts';
import { inTurns } from '../../lib/in-turns.ts';
import { subnet, untilGone, updateParallelism, type Side } from './side.ts';

const network = 'straight';
const label = 'bench.number';
const workLimitMs = 600_000;
const stopGraceSeconds = 10;

/**
 * The baseline: only the engine calls that every orchestrator needs, with Shoal's concurrency and
 * the same kind of bridge. It does no storing, scheduling, watching, draining or balancing.
 */
export class BareEngine implements Side {
  readonly name = 'engine alone';
  readonly #client: EngineClient;
  #ids: string[] = [];
  /**
   * Containers that an update stopped. They are kept, as an orchestrator keeps its task history.
   */
  #gone: string[] = [];
  #made = 0;

  private constructor(client: EngineClient) {
    this.#client = client;
  }

  static async on(client: EngineClient): Promise<BareEngine> {
    const range = `${subnet.base}.0/${String(subnet.prefix)}`;
    await client.createNetwork(
      {
        Name: network,
        Driver: 'bridge',
        CheckDuplicate: true,
        IPAM: { Driver: 'default', Config: [{ Subnet: range, Gateway: `${subnet.base}.1` }] },
        Options: { 'com.docker.network.driver.mtu': '1450' },
        Labels: {},
      },
      AbortSignal.timeout(30_000),
    );
    return new BareEngine(client);
  }

  async create(count: number): Promise<void> {
    const slots = Array.from({ length: count }, (_, slot) => slot);
    await inTurns(slots, limits.launchTurns, (slot) => this.#launch(slot));
  }

  async update(): Promise<void> {
    const olds = [...this.#ids.entries()];
    await inTurns(olds, updateParallelism, async ([slot, id]) => {
      await this.#client.stopContainer(id, stopGraceSeconds, AbortSignal.timeout(workLimitMs));
      await this.#launch(slot);
      this.#gone.push(id);
    });
  }

  async remove(): Promise<void> {
    const all = [...this.#ids, ...this.#gone];
    const running = this.#ids;
    this.#ids = [];
    this.#gone = [];
    const signal = AbortSignal.timeout(workLimitMs);
    const work = async (): Promise<void> => {
      await Promise.all(
        running.map((id) => this.#client.stopContainer(id, stopGraceSeconds, signal)),
      );
      await inTurns(all, limits.removalTurns, (id) =>
        this.#client.removeContainer(id, { force: true, volumes: true }, signal),
      );
    };
    await Promise.all([work(), untilGone(this.#client, label, signal)]);
  }

  async #launch(slot: number): Promise<void> {
    const signal = AbortSignal.timeout(workLimitMs);
    this.#made += 1;
    const name = `straight-${String(this.#made)}`;
    const { Id } = await this.#client.createContainer(name, this.#body(), signal);
    await this.#client.startContainer(Id, signal);
    this.#ids[slot] = Id;
  }

  /**
   * Addresses are allocated round-robin, as the allocator does, so a released one is not reused at
   * once.
   */
  #body(): ContainerCreateBody {
    const IPv4Address = `${subnet.base}.${String((this.#made % 250) + 2)}`;
    return {
      Image: testImage,
      Labels: { [label]: String(this.#made) },
      HostConfig: { NetworkMode: network },
      NetworkingConfig: { EndpointsConfig: { [network]: { IPAMConfig: { IPv4Address } } } },
    };
  }
}
