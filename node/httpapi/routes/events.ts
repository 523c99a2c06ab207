import { invalid } from '../../../common/pure/errors.ts';
import { isInScope } from '../../../common/pure/access/stack-scope.ts';
import type { ClusterEvent, Filters } from '../../../proto/ports/cluster-api.ts';
import type { Clock } from '../../../common/ports/clock.ts';
import { unlessCode } from '../../../common/run/failures.ts';
import type { NodeControl } from '../../../proto/ports/node-control.ts';
import type { EngineCalls } from '../engine-calls.ts';
import { askEngineEvents, type EngineEvents, type EventSpan } from '../engine-events.ts';
import { eventPasses } from '../event-filter.ts';
import { eventLine, mergeEventLines } from '../event-lines.ts';
import type { Response } from '../http.ts';
import { mergeStreams, type Source } from '../merge-streams.ts';
import type { ApiParts } from '../parts.ts';
import { filtersParameter, timeParameter } from '../query.ts';
import { encodeText, streamReply } from '../reply.ts';
import { type Call, type Route, untimedRoute } from '../call.ts';

const filterKeys: ReadonlySet<string> = new Set([
  'builder',
  'config',
  'container',
  'daemon',
  'event',
  'image',
  'label',
  'network',
  'node',
  'plugin',
  'scope',
  'secret',
  'service',
  'task',
  'type',
  'volume',
]);

/** Event types that only the cluster emits. A request for just these does not need the engine. */
const clusterTypes: ReadonlySet<string> = new Set([
  'cluster',
  'config',
  'node',
  'secret',
  'service',
  'task',
]);
/** All event types that the cluster emits. */
const sharedTypes: ReadonlySet<string> = new Set([...clusterTypes, 'network']);

/**
 * `/events`: merges the engine's and the cluster's events into one stream of whole lines. Past
 * events that either side still has come first, in time order.
 *
 * The stream ends when the engine's does, so that clients reconnect instead of silently missing
 * events. If the engine is down, a manager serves only the cluster's events. The stream survives
 * `swarm leave` and `swarm init`.
 */
export function eventRoutes(parts: ApiParts, engine: EngineCalls): readonly Route[] {
  return [untimedRoute('GET', '/events', 'monitor', (call) => streamEvents(parts, engine, call))];
}

async function streamEvents(
  { control, clock }: ApiParts,
  engine: EngineCalls,
  call: Call,
): Promise<Response | undefined> {
  const filters = filtersParameter(call.request.query, filterKeys);
  const span = eventSpan(call.request.query, clock.wallMs());
  if (isEngineOnly(filters)) return undefined;
  // The engine's events show the command line of every exec, so only an admin gets them.
  const skipsEngine = isClusterOnly(filters) || call.caller.role !== 'admin';
  const ofEngine = skipsEngine ? nothing : await tryEngine(engine, call, span);
  // Without the engine, only a manager has events to serve. Other nodes pass the request through.
  if (ofEngine === undefined && !control.facts().controlAvailable) return undefined;
  const { refusal, past = [], live } = ofEngine ?? nothing;
  if (refusal !== undefined) return refusal;
  const isShown = (event: ClusterEvent): boolean =>
    (event.type === 'node' || isInScope(call.caller.scope, event.stack)) &&
    eventPasses(event, filters);
  const sources: Source[] = [clusterLines(control, isShown, span, past)];
  if (live !== undefined) sources.push(live);
  else if (span.untilMs !== undefined && !span.isOver) sources.push(endAt(clock, span.untilMs));
  return streamReply(mergeStreams(sources, call.request.signal), contentType(call));
}

const nothing: EngineEvents = {};

/** Parses `since` and `until`. @throws ShoalError `invalidArgument` with Docker's error text */
function eventSpan(query: URLSearchParams, wallMs: number): EventSpan {
  const sinceMs = timeParameter(query, 'since');
  const untilMs = timeParameter(query, 'until');
  if (sinceMs !== undefined && untilMs !== undefined && untilMs < sinceMs) {
    const since = query.get('since');
    const until = query.get('until');
    throw invalid(`\`since\` time (${since}) cannot be after \`until\` time (${until})`);
  }
  const nowMs = Math.floor(wallMs);
  const isOver = untilMs !== undefined && untilMs < nowMs;
  const isAsked = sinceMs !== undefined || untilMs !== undefined;
  return { sinceMs, untilMs, nowMs, isOver, hasPast: isAsked && (sinceMs ?? 0) < nowMs };
}

function isEngineOnly(filters: Filters): boolean {
  const types = filters.get('type') ?? [];
  const scopes = filters.get('scope') ?? [];
  if (scopes.length > 0 && !scopes.includes('swarm')) return true;
  return types.length > 0 && !types.some((type) => sharedTypes.has(type));
}

function isClusterOnly(filters: Filters): boolean {
  const types = filters.get('type') ?? [];
  const scopes = filters.get('scope') ?? [];
  if (scopes.length > 0 && !scopes.includes('local')) return true;
  // The engine does not know the `task` filter and would ignore it.
  if ((filters.get('task') ?? []).length > 0) return true;
  return types.length > 0 && types.every((type) => clusterTypes.has(type));
}

/**
 * Picks the media type of the event stream. The body is one JSON record per line under all three
 * types.
 */
function contentType(call: Call): string {
  const accept = call.request.headers.get('accept') ?? '';
  if (accept.includes('application/jsonl')) return 'application/jsonl';
  return accept.includes('application/x-ndjson') ? 'application/x-ndjson' : 'application/json';
}

/** Fetches the engine's events; undefined if the engine is down. */
async function tryEngine(
  engine: EngineCalls,
  call: Call,
  span: EventSpan,
): Promise<EngineEvents | undefined> {
  return await unlessCode('engineUnavailable', askEngineEvents(engine, call, span));
}

/**
 * Yields the past events of the cluster and the engine in time order, then the cluster's live
 * events.
 */
function clusterLines(
  control: NodeControl,
  isShown: (event: ClusterEvent) => boolean,
  span: EventSpan,
  ofEngine: readonly string[],
): Source {
  const linesOf = (events: readonly ClusterEvent[]): readonly string[] =>
    events.filter(isShown).map(eventLine);
  return async function* lines(signal) {
    const events = control.events(signal);
    try {
      const past = await events.next();
      const known = past.done === true ? [] : past.value.filter((event) => wasAsked(event, span));
      yield encodeText(mergeEventLines(ofEngine, linesOf(known)).join(''));
      if (span.isOver) return;
      for await (const batch of events) yield encodeText(linesOf(batch).join(''));
    } finally {
      await events.return(undefined);
    }
  };
}

function wasAsked({ timeMs }: ClusterEvent, { hasPast, sinceMs, untilMs }: EventSpan): boolean {
  return hasPast && timeMs >= (sinceMs ?? 0) && timeMs <= (untilMs ?? Infinity);
}

/** An empty stream that ends at `wallMs`, which ends the merged stream at `until`. */
function endAt(clock: Clock, wallMs: number): Source {
  return async function* silence(signal) {
    await clock.sleep(Math.max(0, wallMs - clock.wallMs()), signal);
    yield* [];
  };
}
