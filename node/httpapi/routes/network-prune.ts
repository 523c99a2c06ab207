import { formatDuration, parseDuration } from '../../../common/pure/time/duration.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import { isPredefinedNetwork, networkIdLabel } from '../../../common/pure/net/network-kinds.ts';
import type { ClusterApi, Filters } from '../../../proto/ports/cluster-api.ts';
import { JsonFields } from '../../../common/pure/text/json-fields.ts';
import type { Call } from '../call.ts';
import { decodeJson, type EngineCalls, relayAnswer } from '../engine-calls.ts';
import { EngineNetworks } from '../engine-networks.ts';
import type { Response } from '../http.ts';
import { pruneFilter } from '../network-filters.ts';
import type { ApiParts } from '../parts.ts';
import { filtersParameter } from '../query.ts';
import { jsonReply } from '../reply.ts';
import { deadlines } from '../../deadlines.ts';

const filterKeys: ReadonlySet<string> = new Set(['label', 'label!', 'until']);

/** `POST /networks/prune`: prunes the engine's networks and, on a manager, the cluster's. Outside a swarm it passes through. */
export async function pruneNetworks(
  { control, clock }: ApiParts,
  engine: EngineCalls,
  call: Call,
): Promise<Response | undefined> {
  if (control.facts().swarmState === 'inactive') return undefined;
  const filters = filtersParameter(call.request.query, filterKeys);
  const isPruned = pruneFilter(filters, clock.wallMs());
  const bridges = await new EngineNetworks(engine, call).bridges();
  const answer = await engine.ask(engineCall(call, filters), deadlines.engineAnswerMs);
  if (answer.status !== 200) return relayAnswer(answer);
  const hidden = new Set([...bridges.values()].map((bridge) => bridge.text('Name')));
  const local = new JsonFields(decodeJson(answer)).texts('NetworksDeleted');
  const deleted = [
    ...(control.facts().controlAvailable ? await prune(control.cluster(), call, isPruned) : []),
    ...local.filter((name) => !hidden.has(name)),
  ];
  return jsonReply(200, { NetworksDeleted: deleted.length === 0 ? null : deleted });
}

/**
 * Excludes the bridges of cluster networks from the engine's prune with a `label!` filter. If the
 * client sent its own, none is added: the engine combines them with AND, which would spare fewer
 * networks. The node then recreates its bridges.
 */
function engineCall(call: Call, filters: Filters): Call {
  const all = {
    ...Object.fromEntries(filters),
    'label!': filters.get('label!')?.length ? filters.get('label!') : [networkIdLabel],
    until: filters.get('until')?.map(withoutDays),
  };
  const query = new URLSearchParams({ filters: JSON.stringify(all) });
  return { ...call, request: { ...call.request, query } };
}

/** The engine reads only Go's durations, which have no days or weeks. */
function withoutDays(time: string): string {
  const agoNs = /[dw]/.test(time) ? parseDuration(time) : undefined;
  return agoNs === undefined ? time : formatDuration(agoNs);
}

/** Resolves to the names of the networks that were removed. */
async function prune(
  api: ClusterApi,
  { context }: Call,
  isPruned: ReturnType<typeof pruneFilter>,
): Promise<readonly string[]> {
  const names: string[] = [];
  for (const { meta, spec } of await api.listNetworks(context)) {
    if (spec.ingress || isPredefinedNetwork(meta.id) || !isPruned(spec.labels, meta.createdAtMs))
      continue;
    try {
      await api.removeNetwork(context, meta.id);
      names.push(spec.name);
    } catch (error) {
      const isInUse = isShoalError(error, 'failedPrecondition');
      if (!isInUse && !isShoalError(error, 'notFound')) throw error;
    }
  }
  return names;
}
