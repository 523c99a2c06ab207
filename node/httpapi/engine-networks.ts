import { isShoalError } from '../../common/pure/errors.ts';
import { networkIdLabel } from '../../common/pure/net/network-kinds.ts';
import { JsonFields } from '../../common/pure/text/json-fields.ts';
import { isJsonObject, type JsonObject, type JsonValue } from '../../common/pure/text/json.ts';
import type { Call } from './call.ts';
import { decodeJson, type EngineCalls } from './engine-calls.ts';
import { apiEngineMs } from './limits.ts';

/** Reads the local engine's networks on behalf of one call. A "bridge" is the engine's network that implements a cluster network on this node. */
export class EngineNetworks {
  readonly #engine: EngineCalls;
  readonly #call: Call;

  constructor(engine: EngineCalls, call: Call) {
    this.#engine = engine;
    this.#call = call;
  }

  /** True when the engine has a local network of exactly that name. @throws ShoalError `engineUnavailable`, `timeout` */
  async hasNamed(name: string): Promise<boolean> {
    const call = this.#get(`/networks/${encodeURIComponent(name)}`);
    const answer = await this.#engine.ask(call, apiEngineMs);
    const network = answer.status === 200 ? decodeJson(answer) : null;
    return isJsonObject(network) && network['Name'] === name && !isOfDockerSwarm(network);
  }

  /** True when the engine takes the name or id for a network of its own swarm. */
  async isOfDockerSwarm(ref: string): Promise<boolean> {
    const network = await this.#tryGet(`/networks/${encodeURIComponent(ref)}`);
    return isJsonObject(network) && isOfDockerSwarm(network);
  }

  /** True for a plugin that was installed with `docker plugin`, false for a legacy plugin. */
  async hasManagedPlugin(name: string): Promise<boolean> {
    return isJsonObject(await this.#tryGet(`/plugins/${encodeURIComponent(name)}/json`));
  }

  /** As `hasNamed`, but false when the engine does not respond. */
  async isKnownToHave(name: string): Promise<boolean> {
    try {
      return name !== '' && (await this.hasNamed(name));
    } catch (error) {
      if (isShoalError(error, 'engineUnavailable') || isShoalError(error, 'timeout')) return false;
      throw error;
    }
  }

  /** The bridges by the id of their cluster network; none when the engine does not respond. */
  async bridges(): Promise<ReadonlyMap<string, JsonFields>> {
    const filters = JSON.stringify({ label: [networkIdLabel] });
    const listed = objectsOf(await this.#tryGet('/networks', { filters }));
    return new Map(
      listed.filter(isBridge).map((bridge) => [clusterIdOf(bridge), new JsonFields(bridge)]),
    );
  }

  /** Returns the `Containers` field from the engine's inspection of a bridge network. */
  async containers(bridge: JsonFields): Promise<JsonValue> {
    const details = await this.#tryGet(`/networks/${bridge.text('Id')}`);
    return (isJsonObject(details) ? details['Containers'] : undefined) ?? {};
  }

  async #tryGet(path: string, query?: Record<string, string>): Promise<JsonValue> {
    const answer = await this.#engine.tryJson(this.#get(path, query), apiEngineMs);
    return 'value' in answer ? answer.value : null;
  }

  #get(path: string, query: Record<string, string> = {}): Call {
    const changes = { method: 'GET', path, query: new URLSearchParams(query) };
    return { ...this.#call, request: { ...this.#call.request, ...changes } };
  }
}

/** Returns the items of a JSON array that are objects. */
export function objectsOf(list: JsonValue): readonly JsonObject[] {
  return Array.isArray(list) ? (list as readonly JsonValue[]).filter(isJsonObject) : [];
}

export function isBridge(network: JsonObject): boolean {
  return clusterIdOf(network) !== '';
}

/** The engine may be part of a Docker swarm, whose networks must not pass for the cluster's. */
export function isOfDockerSwarm(network: JsonObject): boolean {
  return network['Scope'] === 'swarm' && network['Driver'] === 'overlay';
}

function clusterIdOf(network: JsonObject): string {
  return new JsonFields(network).textMap('Labels').get(networkIdLabel) ?? '';
}
