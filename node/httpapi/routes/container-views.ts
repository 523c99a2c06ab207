import { isJsonObject, parseExactJson } from '../../../proto/http/json.ts';
import type { JsonObject, JsonValue } from '../../../proto/http/json.ts';
import type { AttachmentSpec } from '../../../proto/gen/specs.ts';
import type { BridgedNetwork } from '../../../worker/attachments/port.ts';
import type { Call, Route } from '../call.ts';
import { type EngineAnswer, type EngineCalls, relayAnswer } from '../engine-calls.ts';
import type { Response } from '../http.ts';
import type { ApiParts } from '../parts.ts';
import { objectAt, parseObject } from '../shapes/container-networks.ts';

const decoder = new TextDecoder();

/** `docker ps`. The route of `docker inspect` is in task-containers.ts. */
export function containerViewRoutes(parts: ApiParts, engine: EngineCalls): readonly Route[] {
  const handle = (call: Call): Promise<Response | undefined> =>
    localContainerView(parts, engine, call);
  return [
    { method: 'GET', path: '/containers/json', role: 'admin', handle, deadlineMs: undefined },
  ];
}

/** Lists or inspects local containers. The request passes through unless the cluster has an overlay network besides `ingress`. */
export async function localContainerView(
  parts: ApiParts,
  engine: EngineCalls,
  call: Call,
): Promise<Response | undefined> {
  const networks = parts.attachments?.()?.knownNetworks() ?? [];
  if (networks.length === 0) return undefined;
  const query = engineQuery(call.request.query, networks);
  return withClusterNetworks(parts, await engine.forward(call, { query }));
}

/** Shows the cluster's networks in place of their bridges: Compose and Traefik look a container's network up by name and id. */
export function withClusterNetworks(parts: ApiParts, answer: EngineAnswer): Response {
  const attachments = parts.attachments?.();
  const text = answer.status === 200 ? decoder.decode(answer.body) : '';
  const networks = attachments?.knownNetworks() ?? [];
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
    const aliases = attachment?.aliases.length ? { Aliases: attachment.aliases } : {};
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
