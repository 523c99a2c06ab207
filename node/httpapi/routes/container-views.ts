import { isShoalError } from '../../../common/pure/errors.ts';
import { isOverlay, isPredefinedNetwork } from '../../../common/pure/net/network-kinds.ts';
import { newNodeNetwork, type NodeNetwork } from '../../../proto/gen/dispatcher.ts';
import { JsonFields } from '../../../common/pure/text/json-fields.ts';
import {
  isJsonObject,
  type JsonObject,
  type JsonValue,
  parseExactJson,
} from '../../../common/pure/text/json.ts';
import type { AttachmentSpec } from '../../../proto/gen/specs.ts';
import type { BridgedNetwork } from '../../../worker/attachments/port.ts';
import { type EngineAnswer, type EngineCalls, relayAnswer } from '../engine-calls.ts';
import type { Response } from '../http.ts';
import type { ApiParts } from '../parts.ts';
import { isUserDefined, objectAt, parseObject } from '../shapes/container-networks.ts';
import { readTaskFilter, type TaskFilter } from '../task-filter.ts';
import { type Call, type Route, untimedRoute } from '../call.ts';

const decoder = new TextDecoder();

/** `docker ps`. The route of `docker inspect` is in task-containers.ts. */
export function containerViewRoutes(parts: ApiParts, engine: EngineCalls): readonly Route[] {
  const handle = (call: Call): Promise<Response | undefined> => {
    const filter = readTaskFilter(call.request.query, parts.control.facts().nodeId);
    return localContainerView(parts, engine, call, filter);
  };
  return [untimedRoute('GET', '/containers/json', 'admin', handle)];
}

/** Lists or inspects local containers. Without `filter`, the request passes through unless this node knows a cluster network besides `ingress`. */
export async function localContainerView(
  parts: ApiParts,
  engine: EngineCalls,
  call: Call,
  filter?: TaskFilter,
): Promise<Response | undefined> {
  const networks = bridgedNetworks(parts, parts.nodeNetworks?.() ?? []);
  if (networks.length === 0 && filter === undefined) return undefined;
  const query = engineQuery(filter?.query ?? call.request.query, networks);
  const answer = await engine.forward(call, { query });
  return withClusterNetworks(parts, networks, filter?.apply(answer) ?? answer);
}

/** As `localContainerView`, for what another node's engine says of a task. This node need not have the task's networks. */
export async function remoteContainerView(
  parts: ApiParts,
  call: Call,
  answer: EngineAnswer,
): Promise<Response> {
  const own = parts.nodeNetworks?.() ?? [];
  const known = new Set(own.map((network) => parts.attachments?.()?.bridged(network).engineName));
  const settings = objectAt(parseObject(decoder.decode(answer.body)), 'NetworkSettings');
  const hasOther = Object.keys(objectAt(settings, 'Networks')).some(
    (name) => isUserDefined(name) && !known.has(name),
  );
  const others = hasOther ? await nodeLocalNetworks(parts, call) : own;
  return withClusterNetworks(parts, bridgedNetworks(parts, others), answer);
}

/** The cluster's networks that are not overlays. Without a quorum there are none, so that `inspect` and `logs` still work. */
async function nodeLocalNetworks(parts: ApiParts, call: Call): Promise<readonly NodeNetwork[]> {
  try {
    return (await parts.control.cluster().listNetworks(call.context))
      .filter(({ meta, spec }) => !isOverlay(spec) && !isPredefinedNetwork(meta.id))
      .map(({ meta, spec }) =>
        newNodeNetwork({ id: meta.id, name: spec.name, localDriver: spec.driver }),
      );
  } catch (error) {
    if (isShoalError(error, 'lostQuorum')) return [];
    throw error;
  }
}

/** The overlay networks, which every node knows, and those of `others` that have another driver. */
function bridgedNetworks(
  parts: ApiParts,
  others: readonly NodeNetwork[],
): readonly BridgedNetwork[] {
  const attachments = parts.attachments?.();
  if (attachments === undefined) return [];
  const local = others.filter(({ localDriver, predefined }) => localDriver !== '' && !predefined);
  return [...attachments.knownNetworks(), ...local.map((network) => attachments.bridged(network))];
}

/** Shows the cluster's networks in place of their bridges: Compose and Traefik look a container's network up by name and id. */
function withClusterNetworks(
  parts: ApiParts,
  networks: readonly BridgedNetwork[],
  answer: EngineAnswer,
): Response {
  const attachments = parts.attachments?.();
  const text = answer.status === 200 ? decoder.decode(answer.body) : '';
  const used = networks.filter(({ engineName }) => text.includes(`"${engineName}"`));
  if (attachments === undefined || used.length === 0) return relayAnswer(answer);
  const show = (container: JsonValue): JsonValue =>
    isJsonObject(container) ? shownContainer(container, used, attachments.held()) : container;
  const value = parseExactJson(text);
  const shown = Array.isArray(value) ? (value as readonly JsonValue[]).map(show) : show(value);
  return { ...relayAnswer(answer), body: `${JSON.stringify(shown)}\n` };
}

function shownContainer(
  container: JsonObject,
  networks: readonly BridgedNetwork[],
  held: readonly AttachmentSpec[],
): JsonObject {
  const settings = objectAt(container, 'NetworkSettings');
  const endpoints = objectAt(settings, 'Networks');
  const own = networks.filter(({ engineName }) => Object.hasOwn(endpoints, engineName));
  if (own.length === 0) return container;
  const networkOf = (name: JsonValue | undefined): BridgedNetwork['network'] | undefined =>
    own.find(({ engineName }) => engineName === name)?.network;
  const shown = Object.entries(endpoints).map(([name, endpoint]): [string, JsonValue] => {
    const network = networkOf(name);
    if (network === undefined || !isJsonObject(endpoint)) return [name, endpoint];
    const attachment = held.find(
      ({ containerId, networkId }) => containerId === container['Id'] && networkId === network.id,
    );
    const aliases = attachment?.aliases.length ? withAliases(endpoint, attachment.aliases) : {};
    // The container may be on a local network of the same name as well.
    const key = Object.hasOwn(endpoints, network.name) ? name : network.name;
    return [key, { ...endpoint, NetworkID: network.id, ...aliases }];
  });
  const hostConfig = objectAt(container, 'HostConfig');
  const mode = networkOf(hostConfig['NetworkMode'])?.name;
  return {
    ...container,
    ...(mode === undefined ? {} : { HostConfig: { ...hostConfig, NetworkMode: mode } }),
    NetworkSettings: { ...settings, Networks: Object.fromEntries(shown) },
  };
}

/** The engine does not know the aliases. Its own names, such as the short id, stay: which it lists depends on the API version. */
function withAliases(endpoint: JsonObject, aliases: readonly string[]): JsonObject {
  const fields = new JsonFields(endpoint);
  const [name, ...others] = fields.texts('DNSNames');
  return {
    Aliases: [...new Set([...aliases, ...fields.texts('Aliases')])],
    ...(name !== undefined && { DNSNames: [...new Set([name, ...aliases, ...others])] }),
  };
}

/** Adds the bridge of each cluster network that `--filter network=` names. The engine reports malformed filters. */
function engineQuery(query: URLSearchParams, networks: readonly BridgedNetwork[]): URLSearchParams {
  const filters = parseObject(query.get('filters') ?? '{}');
  const given = filters['network'];
  const refs: readonly JsonValue[] = Array.isArray(given)
    ? (given as readonly JsonValue[])
    : Object.keys(objectAt(filters, 'network'));
  const bridges = networks
    .filter(({ network: { id, name } }) =>
      refs.some((ref) => ref === name || (typeof ref === 'string' && id.startsWith(ref))),
    )
    .map(({ engineName }) => engineName);
  if (bridges.length === 0) return query;
  const network = Array.isArray(given)
    ? [...refs, ...bridges]
    : { ...objectAt(filters, 'network'), ...Object.fromEntries(bridges.map((b) => [b, true])) };
  const changed = new URLSearchParams(query);
  changed.set('filters', JSON.stringify({ ...filters, network }));
  return changed;
}
