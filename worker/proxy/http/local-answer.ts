import { originOf } from '../../dataplane/http/forwarded.ts';
import { healthResponse, isHealthPath } from '../../dataplane/http/health-path.ts';
import {
  MaintenanceResponse,
  reasonPhrase,
  type LocalResponse,
} from '../../dataplane/http/local-response.ts';
import type { RequestHead } from '../../dataplane/http/request-head.ts';
import type { Route } from '../../dataplane/http/route-table.ts';
import type { ExchangeContext } from './exchange-context.ts';
import type { ClientSide } from './sides.ts';
import { responseFields } from '../../dataplane/http/outgoing.ts';
import { errorPage } from '../../dataplane/http/error-page.ts';

/** What is known about a request that the proxy answers itself. */
interface Answered {
  readonly request?: RequestHead | undefined;
  readonly route?: Route | undefined;
  /** The `Set-Cookie` lines of the login service. */
  readonly cookies?: string | undefined;
  /** A browser gets no page either. */
  readonly isText?: boolean;
}

/** Answers a request that goes to no task, and counts and logs it. */
export function answerLocally(
  context: ExchangeContext,
  client: ClientSide,
  response: LocalResponse,
  { request, route }: Answered = {},
): void {
  const { status } = response;
  const isPlanned = response instanceof MaintenanceResponse;
  if (!isPlanned) (route?.counts ?? context.router.table.unrouted).add(status, 0);
  // The managers hear of requests that no task was available for, but not of redirects and refused clients.
  if (route !== undefined && status >= 500 && !isPlanned)
    context.meter.counter(route.config.serviceId, 0, route.config.name).answered(status, 0);
  const bytes = queueLocalResponse(context, client, response, { request, route });
  if (context.accessLog.isEnabled) {
    const service = route?.config.serviceName;
    const entry = { request, status, bytes, durationMs: 0, service, task: undefined };
    const { peer } = client;
    const { address } = request ? originOf(request, peer, context.router.trusted, '') : peer;
    context.accessLog.add({ client: address, ...entry });
  }
  client.finish('');
}

/** Answers a request for the health path, which is neither counted nor logged. Returns false for any other request. */
export function answerHealthCheck(
  context: ExchangeContext,
  client: ClientSide,
  request: RequestHead,
): boolean {
  if (!isHealthPath(request.target)) return false;
  queueLocalResponse(context, client, healthResponse(context.health()), { request, isText: true });
  client.finish('');
  return true;
}

/** Queues the head and body of a response. Returns the body's size. */
export function queueLocalResponse(
  { latin1 }: ExchangeContext,
  client: ClientSide,
  response: LocalResponse,
  { request, route, cookies, isText }: Answered,
): number {
  const { status, body, fields } = response;
  const page =
    request && !isText ? errorPage(response, request, route?.config.rules?.errorPage) : undefined;
  const bytes =
    page === undefined ? latin1.join([body], body.length) : new TextEncoder().encode(page);
  // A CDN must not give the page to other clients, or keep it beyond the error.
  const type =
    page === undefined
      ? 'text/plain; charset=utf-8'
      : 'text/html; charset=utf-8\r\nCache-Control: no-store';
  const hasBody = bytes.length > 0 && request?.method !== 'HEAD';
  const edit = status < 400 ? route?.responseEdit : route?.refusalEdit;
  client.respond({
    status,
    reason: reasonPhrase(status),
    fields: responseFields(edit, `Content-Type: ${type}\r\n${fields}`, cookies),
    contentLength: bytes.length,
    hasBody,
  });
  if (!hasBody) return 0;
  client.write(bytes);
  return bytes.length;
}
