import { type ErrorCodeName, isShoalError, type ShoalError } from '../../common/pure/errors.ts';
import { withStallLimit } from '../../common/run/deadline.ts';
import { responseFor } from './access/hidden-values.ts';
import { requireRole } from '../../manager/access/roles/require-role.ts';
import { requireRoute } from './access/require-route.ts';
import type { Call, Route } from './call.ts';
import { EngineCalls } from './engine-calls.ts';
import { EngineProbe } from './engine-probe.ts';
import { errorCodeHeader } from '../../proto/http/error-codes.ts';
import { errorReply } from './errors.ts';
import type { Caller, Handler, Request, Response } from './http.ts';
import type { ApiParts } from './parts.ts';
import { messageReply, withHeaders } from './reply.ts';
import { allRoutes } from './route-table.ts';
import { isClusterPath, Router } from './router.ts';
import { StartupHold } from './startup-hold.ts';
import { apiVersionText, isBeyond, negotiateMinor } from './versions.ts';
import { limits } from '../../common/pure/limits.ts';

/**
 * Creates the handler of the node's Docker Engine API. It serves swarm routes from the cluster,
 * merges some responses with the engine's, and returns undefined for requests to pass through to
 * the engine.
 *
 * Expected failures become Docker's error responses. Any other error is a bug, and is thrown.
 */
export function createApi(parts: ApiParts): Handler {
  const engine = new EngineCalls(parts.engine, parts.clock);
  const probe = new EngineProbe(parts.engine, parts.clock);
  const router = new Router(allRoutes(parts, engine, probe));
  const inner = {
    engine,
    probe,
    router,
    hold: new StartupHold(parts),
  };
  return async (request, caller) => {
    const response = await answer(parts, inner, request, caller);
    if (response === undefined) return undefined;
    return withHeaders(response, commonHeaders(parts, engine));
  };
}

const engineAction = "a request to the node's Docker Engine";

interface Inner {
  readonly engine: EngineCalls;
  readonly probe: EngineProbe;
  readonly router: Router;
  readonly hold: StartupHold;
}

async function answer(
  parts: ApiParts,
  { engine, probe, router, hold }: Inner,
  request: Request,
  caller: Caller,
): Promise<Response | undefined> {
  try {
    // The engine may have been upgraded since its API version was last read.
    if (isBeyond(request.version, engine.offeredMinor())) await probe.refresh();
    const minor = negotiateMinor(request.version, parts.engine.apiVersion());
    const match = router.find(request.method, request.path);
    if (match === undefined) {
      if (isClusterPath(request.path))
        return withHeaders(messageReply(404, 'page not found'), [
          [errorCodeHeader, 'unknownRoute'],
        ]);
      requireRole(caller, 'admin', engineAction);
      return undefined;
    }
    const { route, params } = match;
    requireRoute(caller, route, params);
    const held = hold.pending(match, request);
    if (held !== undefined) await held;
    return await withRouteDeadline(parts, request, route, async (signal, advanced) => {
      const { actor, role, scope, traceId } = caller;
      const context = { actor, role, scope, traceId, signal, advanced };
      const call: Call = { request, caller, params, minor, context };
      const response = await route.handle(call);
      if (response === undefined) requireRole(caller, 'admin', engineAction);
      // The routes above `monitor` return logs and files, which must stay whole.
      return response && route.role === 'monitor' ? responseFor(caller.role, response) : response;
    });
  } catch (error) {
    if (!isShoalError(error)) throw error;
    return responseFor(caller.role, failed(parts, error, caller, request.signal.aborted));
  }
}

async function withRouteDeadline<T>(
  { clock }: ApiParts,
  { signal, keepWaiting }: Request,
  { deadlineMs }: Route,
  work: (signal: AbortSignal, advanced?: () => void) => Promise<T>,
): Promise<T> {
  if (deadlineMs === undefined) return await work(signal);
  let steps = 0;
  let toldAtMs = clock.nowMs();
  const progress = (): number => {
    if (clock.nowMs() - toldAtMs >= limits.clientAnswerMs / 2) {
      toldAtMs = clock.nowMs();
      keepWaiting?.();
    }
    return steps;
  };
  const limit = { clock, durationMs: deadlineMs, signal, progress };
  return await withStallLimit(limit, (inner) => work(inner, () => void (steps += 1)));
}

/**
 * Error codes that are routine although Docker maps them to status 500, such as a version conflict
 * or some bad parameters. They are logged at debug level.
 */
const ordinaryCodes: ReadonlySet<ErrorCodeName> = new Set([
  'cancelled',
  'invalidArgument',
  'outOfSequence',
]);

function failed(
  parts: ApiParts,
  error: ShoalError,
  { traceId }: Caller,
  isClientGone: boolean,
): Response {
  const reply = errorReply(error, parts.control.facts());
  const isOrdinary = reply.status !== 500 || isClientGone || ordinaryCodes.has(error.code);
  const level = isOrdinary ? 'debug' : 'warn';
  parts.log.at(level, 'request refused', { traceId, status: reply.status, error });
  const response = messageReply(reply.status, reply.message);
  const headers: [string, string][] = [[errorCodeHeader, reply.code ?? error.code]];
  if (reply.retryAfterSeconds !== undefined) {
    headers.push(['retry-after', String(reply.retryAfterSeconds)]);
  }
  // Close the connection instead of reading the rest of an oversized body.
  if (reply.status === 413) headers.push(['connection', 'close']);
  return withHeaders(response, headers);
}

function commonHeaders({ product }: ApiParts, engine: EngineCalls): [string, string][] {
  return [
    ['server', `Docker/${product.version} (linux)`],
    ['api-version', apiVersionText(engine.offeredMinor())],
    ['ostype', 'linux'],
    ['docker-experimental', 'false'],
  ];
}
