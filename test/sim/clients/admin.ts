import type { NodeId } from '../../../common/pure/ids.ts';
import { HttpClient } from './http-client.ts';
import type { SimNode } from '../machines/sim-node.ts';
import type { World } from '../world.ts';

/** A change to a node's spec, with the field names of the Docker API. */
export interface NodeChange {
  readonly Availability?: 'active' | 'pause' | 'drain';
  readonly Role?: 'manager' | 'worker';
}

/**
 * The maximum number of attempts at a node change that must succeed, and the pause between them in
 * virtual milliseconds.
 */
const triesMax = 100;
const retryMs = 1000;
/** The longest pause between two rotations of the unlock key, in virtual milliseconds. */
const rotateEveryMsMax = 15_000;

/** A simulated administrator who manages the nodes with the docker CLI. */
export class Admin {
  readonly #world: World;
  readonly #http: HttpClient;

  constructor(world: World) {
    this.#world = world;
    this.#http = new HttpClient(world, 'admin');
  }

  /**
   * Tries once to update a node's spec. Returns false if the update failed or its outcome is
   * unknown.
   */
  async change(node: Pick<SimNode, 'nodeId' | 'name'>, change: NodeChange): Promise<boolean> {
    if (node.nodeId === '') return false;
    const got = await this.#http.ask('GET', `/nodes/${node.nodeId}`);
    if (got?.status !== 200) return false;
    const { Version: version, Spec: spec } = got.json as {
      readonly Version: { readonly Index: number };
      readonly Spec: object;
    };
    const target = `/nodes/${node.nodeId}/update?version=${version.Index}`;
    const answer = await this.#http.ask('POST', target, { ...spec, ...change });
    const said = answer === undefined ? 'no answer' : `${answer.status} ${answer.text.trim()}`;
    const what = `${node.name} ${Object.values(change).join()}: ${said.slice(0, 100)}`;
    this.#world.trace.add('admin', what);
    return answer?.status === 200;
  }

  /**
   * Retries a node update until it is acknowledged, so that a lost response does not leave the node
   * in its temporary state.
   */
  async insist(node: SimNode, change: NodeChange): Promise<void> {
    for (let tries = 0; tries < triesMax; tries += 1) {
      if (await this.change(node, change)) return;
      await this.#world.sleep(retryMs);
    }
  }

  /** Simulates `shoal rebalance --detach`, once. */
  async rebalance(): Promise<void> {
    const answer = await this.#http.ask('POST', '/shoal/rebalance');
    this.#world.trace.add('admin', `rebalance: ${answer?.text.slice(0, 200) ?? 'no answer'}`);
  }

  /** Simulates `docker swarm unlock-key --rotate`, at random times. */
  async rotateUnlockKeyUntil(untilMs: number): Promise<void> {
    const world = this.#world;
    const random = world.random.fork('unlock key');
    for (;;) {
      await world.sleep(random.below(rotateEveryMsMax));
      if (world.clock.nowMs() >= untilMs) return;
      const swarm = await this.#http.ask('GET', '/swarm');
      if (swarm?.status !== 200) continue;
      const { Version, Spec } = swarm.json as { Version: { Index: number }; Spec: object };
      const target = `/swarm/update?version=${Version.Index}&rotateManagerUnlockKey=true`;
      const response = await this.#http.ask('POST', target, Spec);
      world.trace.add('admin', `rotates the unlock key: ${response?.status ?? 'no response'}`);
    }
  }

  /** Simulates `docker node demote` and `docker node rm --force`, until the node is gone. */
  async remove(nodeId: NodeId): Promise<void> {
    const node = { nodeId, name: `old node ${nodeId.slice(0, 6)}` };
    for (let tries = 0; tries < triesMax; tries += 1) {
      const got = await this.#http.ask('GET', `/nodes/${nodeId}`);
      if (got?.status === 404) return;
      if (got?.status === 200) {
        const { Spec: spec } = got.json as { readonly Spec: NodeChange };
        if (spec.Role === 'manager') await this.change(node, { Role: 'worker' });
        const answer = await this.#http.ask('DELETE', `/nodes/${nodeId}?force=true`);
        const said = answer === undefined ? 'no answer' : `${answer.status} ${answer.text.trim()}`;
        this.#world.trace.add('admin', `rm ${node.name}: ${said.slice(0, 100)}`);
        if (answer?.status === 200) return;
      }
      await this.#world.sleep(retryMs);
    }
  }
}
