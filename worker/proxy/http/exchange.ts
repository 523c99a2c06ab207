import type { Connecting } from '../../../common/ports/net.ts';
import { otherVersion, pickBackend, type Backend } from '../../dataplane/http/backend.ts';
import { grpcStatusIn, isGrpc } from '../../dataplane/http/grpc-status.ts';
import { unknownLength } from '../../dataplane/http/header-fields.ts';
import { refusal, type LocalResponse } from '../../dataplane/http/local-response.ts';
import { outcomeOf, type Outcome } from '../../dataplane/http/path-memory.ts';
import { isRepeatable } from '../../dataplane/http/repeatable.ts';
import type { ResponseHead } from '../../dataplane/http/response-head.ts';
import { readTicket, ticketCount, ticketLines } from '../../dataplane/http/rollout-cookie.ts';
import type { Forward } from '../../dataplane/http/router.ts';
import { hasSameAccess, hasSameGuards } from '../../dataplane/http/same-guards.ts';
import { abandonedStatus, type VersionCounter } from '../../dataplane/http/traffic-meter.ts';
import type { TimedDial } from '../dial-deadlines.ts';
import type { ExchangeContext } from './exchange-context.ts';
import type { Pass } from './guards.ts';
import {
  guardsChanged,
  httpHoldMs,
  notReady,
  tooManyHeld,
  type HeldRequest,
} from './held-requests.ts';
import { queueLocalResponse } from './local-answer.ts';
import { isKeptWhole, RequestBody } from './request-body.ts';
import type { Attempt, AttemptFailure, AttemptOwner, ClientSide, PoolOutcome } from './sides.ts';
import { IdleTime } from './sweeper.ts';
import { httpStallMs, maxProxyDialAttempts } from '../limits.ts';
import { routeTimeoutMs } from '../../../common/pure/routes/service-routes.ts';
import { routeLabel } from '../../../common/pure/routes/route-names.ts';
import { timeoutLabel } from '../../../common/pure/labels/labels.ts';
import {
  isPrivate,
  privateFields,
  responseFields,
  outgoingTrailers,
  outgoing,
} from '../../dataplane/http/outgoing.ts';
import { CompressedResponse } from './compressed-response.ts';
import { type Grant, loginRequest } from '../../dataplane/http/login-request.ts';
import { loginUnavailable, loginTimeoutMs, LoginCheck } from './login-check.ts';

/** Interim (1xx) responses to one request. */
export const maxHttpInterimResponses = 8;
/** Times that the proxy repeats a request that it has already sent. */
export const maxHttpResends = 2;
/** A request counts as hanging when a task has had all of it for this long without sending response headers. */
const httpHangingMs = 5_000;
/** A client that leaves sooner has not given up waiting. */
const gaveUpMs = 250;
/** Idle timeout of a response body, a WebSocket or a gRPC call. */
export const httpStreamIdleMs = 3_600_000;
/** Idle timeout of a request whose client has closed its sending side. */
export const httpHalfClosedMs = 10_000;

const responseFaults: Readonly<Partial<Record<AttemptFailure, string>>> = {
  invalid: 'the task sent a malformed response',
  oversized: 'the task sent response headers that are too large',
};
const noTask = refusal(503, 'the service has no healthy task');
const noBackends: readonly Backend[] = [];

/**
 * Relays one request and its response between a client and a task, whichever protocol each speaks. It picks the task, retries on another, applies
 * backpressure in both directions and enforces the timeouts. After an upgrade, the two directions are relayed like endless bodies.
 */
export class Exchange implements AttemptOwner, PoolOutcome, TimedDial, HeldRequest {
  readonly #context: ExchangeContext;
  readonly #client: ClientSide;
  readonly #forward: Forward;
  readonly #pass: Pass | undefined;
  readonly #startMs: number;
  readonly #cookie: string | undefined;
  /** Chooses the version while the route has two. */
  readonly #ticket: number | undefined;
  readonly #idle = new IdleTime();
  /** Undefined for a request without a body. */
  #body: RequestBody | undefined;
  #backend: Backend | undefined;
  /** Counts the request for the spec version of the last task that was tried. */
  #counter: VersionCounter | undefined;
  #connecting: Connecting | undefined;
  #attempt: Attempt | undefined;
  /** Stands before the client for the task's response, on a route that compresses. */
  #compressed: CompressedResponse | undefined;
  /** The exchange with the login service, while it lasts. */
  #check: Exchange | undefined;
  #grant: Grant | undefined;
  #tried = noBackends;
  #resends = 0;
  #interimResponses = 0;
  /** The final status. It is 0 until the response head is queued. */
  #status = 0;
  #expectedBytes = unknownLength;
  #sentBytes = 0;
  /** When the request first had to wait for a task. */
  #heldSinceMs: number | undefined;
  /** The latency of a gRPC call that is not counted yet: its first message or its trailers show how it went. */
  #callLatencyMs: number | undefined;
  #isHeld = false;
  #isHanging = false;
  #hasOutcome = false;
  #hasGivenUp = false;
  #hasAskedOtherVersion = false;
  #isDialExtended = false;
  #isClientBlocked = false;
  #isClientPaused = false;
  #isClientHalfClosed = false;
  #hasTimedOut = false;
  #isOver = false;

  constructor(
    context: ExchangeContext,
    client: ClientSide,
    forward: Forward,
    pass: Pass | undefined,
  ) {
    const { route, request } = forward;
    this.#context = context;
    this.#client = client;
    this.#forward = forward;
    this.#pass = pass;
    this.#startMs = context.clock.nowMs();
    this.#cookie = route.cookie?.read(request.fields.passed);
    this.#ticket = route.split && (readTicket(request) ?? context.random.below(ticketCount));
    if (request.bodyLength !== 0) this.#body = new RequestBody();
  }

  /** Starts the exchange. Returns false if it has already ended. */
  begin(): boolean {
    const verdict = this.#pass?.verdict;
    if (verdict !== undefined)
      void verdict.then((response) => {
        this.#judged(response);
      });
    else if (this.#needsLogin()) this.#askLogin();
    else if (!this.#tryOneOf(this.#forward.route.backends, this.#startMs, true))
      this.#holdOrFail(noTask);
    return !this.#isOver;
  }

  get isDialing(): boolean {
    return this.#connecting !== undefined;
  }

  get isClientBlocked(): boolean {
    return this.#isClientBlocked;
  }

  loginPassed(grant: Grant): void {
    this.#check = undefined;
    this.#grant = grant;
    this.#idle.reset();
    this.#judged(undefined);
  }

  resume(): void {
    const { router, clock } = this.#context;
    const route = router.currentRoute(this.#forward);
    if (route?.backends.length === 0 && route.config.holdsRequests) return;
    this.#endHold();
    this.#idle.reset();
    this.#tried = noBackends;
    if (this.#hasRouteChanged(hasSameGuards)) this.fail(guardsChanged);
    else if (this.#tryOneOf(route?.backends ?? noBackends, clock.nowMs(), true))
      this.flushRequest();
    else this.fail(noTask);
  }

  // ---- Calls from the client's side ----

  requestContent(bytes: Uint8Array): void {
    this.#idle.reset();
    this.#context.traffic.carriedUp(bytes.length);
    // What follows an upgrade is no body.
    const tooLarge = this.#status === 101 ? undefined : this.#pass?.addBody(bytes.length);
    if (tooLarge === undefined) this.#body?.add(bytes, this.#attempt);
    else this.fail(tooLarge);
  }

  requestEnd(trailers: string): void {
    this.#idle.reset();
    this.#body?.end(outgoingTrailers(this.#forward.route, trailers), this.#attempt);
  }

  /** Called when no more of the request is at hand for now. */
  flushRequest(): void {
    if (this.#isOver) return;
    // A paused HTTP/1.1 connection does not report that it was closed, so a small body is read while the request waits.
    const readsAhead = this.#forward.request.version !== '2' && this.#body?.hasRoom === true;
    const mayRead = this.#attempt?.flush() ?? readsAhead;
    this.#pauseClient(!mayRead && this.#body?.hasEnded === false);
  }

  clientDrained(): void {
    this.#idle.reset();
    this.#isClientBlocked = false;
    this.#attempt?.resume();
    this.#check?.clientDrained();
  }

  /** The client has stopped sending. It may still wait for the response, but more likely it has left. */
  clientHalfClosed(): void {
    this.#isClientHalfClosed = true;
    // Its sender has probably timed out, and may send the request again.
    if (this.#awaitsTask()) this.#dropClient();
    else this.#noteGivingUp();
  }

  /** Ends the exchange because the client's connection or stream has closed. */
  clientLeft(): void {
    if (this.#isOver) return;
    this.#noteGivingUp();
    if (this.#status === 0) this.#setStatus(abandonedStatus);
    this.#end();
  }

  /** Ends the exchange with an error response, or aborts the response if it has begun. */
  fail(response: LocalResponse): void {
    if (this.#isOver) return;
    if (this.#status !== 0) {
      const wasGood = this.#status >= 200 && this.#status < 500;
      if (wasGood && response.status === 502) this.#counter?.brokeOff();
      this.#end();
      this.#client.abort();
      return;
    }
    this.#setStatus(response.status);
    if (this.#forward.isLoginCheck) {
      this.#end();
      this.#client.abort();
      return;
    }
    const answered = { ...this.#forward, cookies: this.#grant?.cookies };
    this.#sentBytes = queueLocalResponse(this.#context, this.#client, response, answered);
    this.#end();
    this.#client.finish('');
  }

  sweep(nowMs: number): void {
    const idleMs = this.#idle.at(nowMs);
    if (this.#isClientHalfClosed && !this.#isClientBlocked && idleMs >= httpHalfClosedMs)
      this.#dropClient();
    if (this.#isHeld && this.#hasWaitedOut(nowMs)) this.#refuseHeld(notReady);
    this.#check?.sweep(nowMs);
    if (this.#check !== undefined && this.#status === 0) return;
    const { route, request, isLoginCheck } = this.#forward;
    if (isLoginCheck && !this.#isHeld && !this.#isClientBlocked && idleMs >= loginTimeoutMs)
      this.fail(refusal(504, 'the login service did not respond in time'));
    const timeoutMs = routeTimeoutMs(route.config);
    if (this.#isHeld || this.#isOver || idleMs < Math.min(httpHangingMs, timeoutMs)) return;
    // A gRPC stream may be silent in both directions before its response headers.
    const isStream = this.#status !== 0 || (route.config.h2c && isGrpc(request.fields.passed));
    const awaitsBody = !isStream && this.#body?.hasEnded === false && !this.#isClientPaused;
    if (!isStream && !awaitsBody) this.#setHanging(true);
    if (this.#isClientBlocked || awaitsBody) {
      if (idleMs >= httpStallMs) this.fail(refusal(408, 'the client stalled'));
    } else if (idleMs >= (isStream ? httpStreamIdleMs : timeoutMs)) {
      if (!isStream) this.#noteTimeout(timeoutMs, nowMs);
      this.fail(refusal(504, 'the task did not respond in time'));
    }
  }

  // ---- Calls from the backend's side ----

  connected(attempt: Attempt): void {
    this.#endDial();
    this.#send(attempt);
    this.flushRequest();
    this.#releaseNext('accepted');
  }

  connectFailed(): void {
    this.#endDial();
    this.#backend?.eject(this.#context.clock.nowMs());
    this.#retry(true);
  }

  expired(): void {
    const backends = this.#context.router.currentBackends(this.#forward);
    const hasOther = backends.some((one) => one !== this.#backend && !this.#tried.includes(one));
    // The kernel repeats a lost SYN after one second. With no other task to try, that is worth waiting for.
    if (!hasOther && !this.#isDialExtended) {
      this.#isDialExtended = true;
      this.#context.deadlines.add(this);
      return;
    }
    this.#connecting?.cancel();
    this.connectFailed();
  }

  responseHead(head: ResponseHead): void {
    const { status } = head;
    if (status < 200 && status !== 101) {
      this.#interimResponses += 1;
      if (this.#interimResponses <= maxHttpInterimResponses) this.#client.respond(head);
      else this.#giveUpOnBackend('the task sent too many interim responses');
      return;
    }
    this.#idle.reset();
    this.#noteOutcome(outcomeOf(this.#forward.request, status));
    if (status === 404 && this.#askOtherVersion()) return;
    const nowMs = this.#setStatus(status, head.fields);
    if (status >= 502 && status <= 504) this.#backend?.failed(nowMs);
    else this.#backend?.succeeded();
    if (status === 101) this.#body = new RequestBody();
    this.#body?.forget();
    this.#expectedBytes = head.hasBody ? head.contentLength : unknownLength;
    this.#context.traffic.carriedDown(head.fields.length);
    if (this.#forward.isLoginCheck) this.#client.respond(head);
    else this.#respond(head);
  }

  responseContent(bytes: Uint8Array): void {
    this.#idle.reset();
    this.#countCall(200);
    this.#sentBytes += bytes.length;
    this.#context.traffic.carriedDown(bytes.length);
    (this.#compressed ?? this.#client).write(bytes);
  }

  flushResponse(): void {
    if (this.#isOver || (this.#compressed ?? this.#client).flush()) return;
    this.#isClientBlocked = true;
    this.#attempt?.pause();
  }

  responseEnd(trailers: string): void {
    this.#attempt = undefined;
    if (this.#expectedBytes !== unknownLength && this.#sentBytes !== this.#expectedBytes) {
      this.#giveUpOnBackend('the response is shorter than its Content-Length');
      return;
    }
    const outcome = trailers === '' ? undefined : grpcStatusIn(trailers);
    if (this.#callLatencyMs !== undefined) this.#countCall(outcome ?? 200);
    else if (outcome === 500 && this.#status === 200) this.#counter?.brokeOff();
    if (this.#compressed === undefined) this.#finish(trailers);
    else this.#compressed.end(this.#finish.bind(this, trailers));
  }

  compressionFailed(): void {
    this.fail(refusal(500, 'the response could not be compressed'));
  }

  backendDrained(): void {
    this.#idle.reset();
    this.#pauseClient(false);
  }

  attemptFailed(failure: AttemptFailure): void {
    this.#attempt = undefined;
    const isSafe = failure === 'unprocessed' || isRepeatable(this.#forward);
    const fault = responseFaults[failure];
    const canResend =
      isSafe &&
      fault === undefined &&
      this.#status === 0 &&
      this.#resends < maxHttpResends &&
      this.#body?.canRepeat !== false;
    const isTaskAtFault = failure === 'broken' || fault !== undefined;
    if (isTaskAtFault) this.#backend?.failed(this.#context.clock.nowMs());
    if (canResend) {
      this.#resends += 1;
      this.#retry(isTaskAtFault);
    } else this.fail(refusal(502, fault ?? 'the task closed the connection'));
  }

  /** Continues a request that has waited for its password check, or for the login service. */
  #judged(verdict: LocalResponse | undefined): void {
    if (this.#isOver) return;
    const { router, clock } = this.#context;
    if (verdict !== undefined) this.fail(verdict);
    else if (this.#hasRouteChanged(hasSameAccess)) this.fail(guardsChanged);
    else if (this.#needsLogin()) this.#askLogin();
    else if (this.#tryOneOf(router.currentBackends(this.#forward), clock.nowMs(), true))
      this.flushRequest();
    else this.#holdOrFail(noTask);
  }

  /** A request may go to the tasks of a later table only if it has passed that table's guards. No guard applies to a login check. */
  #hasRouteChanged(isSame: typeof hasSameGuards): boolean {
    const forward = this.#forward;
    const current = forward.isLoginCheck ? undefined : this.#context.router.currentRoute(forward);
    return current !== undefined && !isSame(current.config, forward.route.config);
  }

  #needsLogin(): boolean {
    const { route, isLoginCheck } = this.#forward;
    return route.config.guards?.forwardAuth !== undefined && !isLoginCheck && !this.#grant;
  }

  /** The check is an exchange of its own, so it is balanced, retried and counted like any request, and wakes its service. */
  #askLogin(): void {
    const forward = this.#forward;
    const login = forward.route.config.guards?.forwardAuth;
    const route = login && this.#context.router.table.routeTo(login.service, login.port);
    if (login === undefined || route === undefined) {
      this.fail(loginUnavailable);
      return;
    }
    const side = new LoginCheck(this, this.#client.peer, login, forward.request.method);
    const check = new Exchange(this.#context, side, loginRequest(forward, route, login), undefined);
    this.#check = check;
    if (check.begin()) check.flushRequest();
  }

  /** Lets a request that no task takes wait, if its service is in a planned restart or scales to zero. The managers see it in flight, and wake the service. */
  #holdOrFail(failure: LocalResponse): void {
    const { router, held, clock } = this.#context;
    const { route, request } = this.#forward;
    if (router.currentRoute(this.#forward)?.config.holdsRequests !== true) {
      this.fail(failure);
      return;
    }
    const nowMs = clock.nowMs();
    this.#heldSinceMs ??= nowMs;
    if (this.#counter === undefined) this.#countFor(0, nowMs);
    if (this.#isClientHalfClosed) this.#dropClient();
    else if (this.#hasWaitedOut(nowMs)) this.#refuseHeld(notReady);
    else if (held.add(route.key, this, request)) this.#isHeld = true;
    else this.#refuseHeld(tooManyHeld);
  }

  /** True from the hold of the request, or of its login check, until a task has accepted the connection for it. */
  #awaitsTask(): boolean {
    if (this.#check !== undefined) return this.#check.#awaitsTask();
    return this.#isHeld || (this.#heldSinceMs !== undefined && this.isDialing);
  }

  #dropClient(): void {
    this.clientLeft();
    this.#client.abort();
  }

  #hasWaitedOut(nowMs: number): boolean {
    return nowMs - (this.#heldSinceMs ?? nowMs) >= httpHoldMs;
  }

  /** Counts the refusal as a request without a task, and one failed connection for the version that was tried. */
  #refuseHeld(response: LocalResponse): void {
    if (this.#tried.length > 0) this.#counter?.retried();
    this.#countFor(0, this.#context.clock.nowMs());
    this.fail(response);
  }

  #releaseNext(cause: 'accepted' | 'answered'): void {
    if (this.#heldSinceMs !== undefined) this.#context.held.release(this.#forward.route.key, cause);
  }

  #endHold(): void {
    if (!this.#isHeld) return;
    this.#context.held.delete(this.#forward.route.key, this);
    this.#isHeld = false;
    this.#noteWait();
  }

  /** A request that was held waits in the queue and for its connections, however it then ends. */
  #noteWait(): void {
    if (this.#heldSinceMs === undefined) return;
    this.#counter?.waited(this.#context.clock.nowMs() - this.#heldSinceMs);
  }

  #setHanging(isHanging: boolean): void {
    if (isHanging === this.#isHanging) return;
    this.#isHanging = isHanging;
    this.#counter?.hangs(isHanging ? 1 : -1);
    if (isHanging) this.#noteOutcome('stalled');
  }

  #noteTimeout(timeoutMs: number, nowMs: number): void {
    const { serviceId, name: route } = this.#forward.route.config;
    this.#hasTimedOut = true;
    this.#backend?.failed(nowMs);
    this.#context.meter.refused({ limit: 'timeout', serviceId, route, timeoutMs, client: '' });
  }

  #noteGivingUp(): void {
    const isWaiting = this.#status === 0 && this.#body?.hasEnded !== false;
    if (!isWaiting || this.#context.clock.nowMs() - this.#startMs < gaveUpMs) return;
    this.#hasGivenUp = true;
    this.#noteOutcome('stalled');
  }

  /** Teaches the route what its established tasks do, or holds a new task to that. The tasks that a rollback replaces set no standard. */
  #noteOutcome(outcome: Outcome | undefined): void {
    const backend = this.#backend;
    if (outcome === undefined || backend === undefined || this.#hasOutcome) return;
    this.#hasOutcome = true;
    const { route, request, isLoginCheck } = this.#forward;
    // A login service refuses some visitors at the same path at which it admits others.
    if (isLoginCheck) return;
    const { trialVersion } = route.config;
    const { specVersion } = backend.target;
    if (trialVersion > 0 && specVersion >= trialVersion) {
      if (route.paths.isRegression(request, outcome, trialVersion))
        this.#counter?.regressed(outcome === 'stalled');
    } else if (trialVersion > 0 || !route.outdated.has(backend)) {
      if (route.paths.learn(request, outcome)) this.#counter?.regressed(false);
    }
  }

  /** Repeats a read on the other version of a rollout, because a client without the cookie may hold that version's page and want its assets. */
  #askOtherVersion(): boolean {
    const { router, backends, clock } = this.#context;
    const { method, bodyLength } = this.#forward.request;
    const backend = this.#backend;
    const route = router.currentRoute(this.#forward);
    const isRead = (method === 'GET' || method === 'HEAD') && bodyLength === 0;
    if (!isRead || this.#hasAskedOtherVersion || !backend || !route?.split) return false;
    const nowMs = clock.nowMs();
    const others = otherVersion(route.backends, route.split, { backend, nowMs }).filter(
      (one) => !this.#tried.includes(one),
    );
    if (others.length === 0) return false;
    if (this.#hasRouteChanged(hasSameAccess)) {
      this.fail(guardsChanged);
      return true;
    }
    this.#hasAskedOtherVersion = true;
    this.#hasOutcome = false;
    this.#attempt?.abort();
    this.#attempt = undefined;
    backends.release(backend);
    this.#tryOneOf(others, nowMs, true);
    this.flushRequest();
    return true;
  }

  #countFor(specVersion: number, nowMs: number): void {
    this.#setHanging(false);
    this.#counter?.ended(nowMs);
    const { serviceId, name } = this.#forward.route.config;
    this.#counter = this.#context.meter.counter(serviceId, specVersion, name);
    this.#counter.began(nowMs);
  }

  /** Starts an attempt. Returns false if no backend is left. */
  #tryOneOf(backends: readonly Backend[], nowMs: number, mayReuse: boolean): boolean {
    const { random, deadlines } = this.#context;
    const { route, request } = this.#forward;
    const tried = this.#tried;
    const backend = pickBackend(backends, {
      tried,
      cookie: this.#cookie,
      split: route.split,
      ticket: this.#ticket,
      nowMs,
      random,
    });
    if (backend === undefined) return false;
    this.#backend = backend;
    this.#countFor(backend.target.specVersion, nowMs);
    const protocol =
      route.config.h2c && request.upgrade.toLowerCase() !== 'websocket' ? 'h2c' : 'http1';
    const pool = this.#context.backends.acquire(backend, protocol);
    const canRepeat = isRepeatable(this.#forward) && isKeptWhole(request.bodyLength);
    const attempt = mayReuse ? pool.take(canRepeat) : undefined;
    if (attempt === undefined) {
      this.#connecting = pool.connect(this);
      deadlines.add(this);
    } else this.#send(attempt);
    return true;
  }

  #send(attempt: Attempt): void {
    this.#attempt = attempt;
    attempt.begin(this, outgoing(this.#forward, this.#grant));
    this.#body?.sendTo(attempt);
  }

  /** Tries again on a new connection, because a pooled one might be stale too. */
  #retry(avoidsBackend: boolean): void {
    const { router, backends, clock } = this.#context;
    const backend = this.#backend;
    this.#backend = undefined;
    if (backend !== undefined) {
      if (avoidsBackend) this.#tried = [...this.#tried, backend];
      backends.release(backend);
    }
    const isSpent = this.#tried.length >= maxProxyDialAttempts;
    const left = isSpent ? noBackends : router.currentBackends(this.#forward);
    const failed = this.#counter;
    if (this.#hasRouteChanged(hasSameAccess)) this.fail(guardsChanged);
    else if (this.#tryOneOf(left, clock.nowMs(), false)) {
      // A task that is waking may not listen yet.
      if (avoidsBackend && this.#heldSinceMs === undefined) failed?.retried();
      this.#forward.route.counts.retries += 1;
      this.flushRequest();
    } else this.#holdOrFail(refusal(502, 'no task of the service answered'));
  }

  #giveUpOnBackend(reason: string): void {
    this.#backend?.failed(this.#context.clock.nowMs());
    this.fail(refusal(502, reason));
  }

  #respond(given: ResponseHead): void {
    const { route, request } = this.#forward;
    const isPage = this.#check === undefined;
    const edit = isPage ? route.responseEdit : route.refusalEdit;
    // The route's own rules come later, so they win.
    const isHidden = isPage && isPrivate(this.#forward, this.#client.peer);
    const lines = isHidden ? privateFields(given.fields) : given.fields;
    const fields = responseFields(edit, lines, this.#grant?.cookies);
    const head = this.#withCookie(fields === given.fields ? given : { ...given, fields });
    if (route.config.rules?.compress === true) {
      this.#compressed = new CompressedResponse(this.#context.compressors, this.#client, this);
      this.#compressed.respond(head, request);
    } else this.#client.respond(head);
  }

  #finish(trailers: string): void {
    this.#end();
    this.#client.finish(trailers);
    this.#releaseNext('answered');
  }

  #withCookie(head: ResponseHead): ResponseHead {
    const { route, request, origin } = this.#forward;
    const ticket = this.#ticket;
    const { isSecure } = origin;
    if (route.cookie === undefined && ticket !== undefined && head.status !== 101)
      return {
        ...head,
        fields: head.fields + ticketLines(request, head.fields, { ticket, isSecure }),
      };
    const value = this.#hasAskedOtherVersion ? undefined : this.#backend?.cookie;
    if (route.cookie === undefined || value === undefined || value === this.#cookie) return head;
    return { ...head, fields: head.fields + route.cookie.line(value, isSecure) };
  }

  #pauseClient(isPaused: boolean): void {
    if (isPaused === this.#isClientPaused) return;
    this.#isClientPaused = isPaused;
    if (isPaused) this.#client.pause();
    else this.#client.resume();
  }

  /** Records and counts the final status. Returns the current time. */
  #setStatus(status: number, fields = ''): number {
    const nowMs = this.#context.clock.nowMs();
    this.#status = status;
    this.#setHanging(false);
    this.#forward.route.counts.add(status, nowMs - this.#startMs);
    // A client that has closed its side after waiting does not read a late response.
    const seen = this.#hasGivenUp && status < 500 ? abandonedStatus : status;
    const isCall = seen === 200 && this.#forward.route.config.h2c && isGrpc(fields);
    const counted = isCall ? grpcStatusIn(fields) : seen;
    if (counted === undefined) this.#callLatencyMs = nowMs - this.#startMs;
    else this.#counter?.answered(counted, nowMs - this.#startMs);
    if (status === 101) this.#counter?.upgraded(nowMs);
    return nowMs;
  }

  #countCall(status: number): void {
    if (this.#callLatencyMs === undefined) return;
    this.#counter?.answered(status, this.#callLatencyMs);
    this.#callLatencyMs = undefined;
  }

  #endDial(): void {
    this.#connecting = undefined;
    this.#context.deadlines.delete(this);
    this.#noteWait();
  }

  /** Releases the backend and logs the request. */
  #end(): void {
    const { backends, accessLog, clock } = this.#context;
    if (!this.#isOver) this.#pass?.release();
    this.#isOver = true;
    this.#compressed?.close();
    this.#check?.clientLeft();
    this.#countCall(200);
    this.#endHold();
    if (this.#connecting !== undefined) {
      this.#connecting.cancel();
      this.#endDial();
    }
    this.#attempt?.abort();
    this.#attempt = undefined;
    if (this.#backend !== undefined) backends.release(this.#backend);
    if (this.#status === 101) this.#counter?.webSocketClosed();
    else this.#counter?.ended(clock.nowMs());
    this.#counter = undefined;
    if (!accessLog.isEnabled || this.#forward.isLoginCheck) return;
    const { route, request, origin } = this.#forward;
    accessLog.add({
      client: origin.address,
      request,
      status: this.#status,
      bytes: this.#sentBytes,
      durationMs: clock.nowMs() - this.#startMs,
      service: route.config.serviceName,
      task: this.#backend?.target.taskId,
      limit: this.#hasTimedOut ? routeLabel(timeoutLabel, route.config.name) : undefined,
    });
  }
}
