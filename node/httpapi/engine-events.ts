import { isShoalError } from '../../common/pure/errors.ts';
import { decodeUtf8 } from '../../common/pure/text/utf8.ts';
import type { Call } from './call.ts';
import { type EngineAnswer, type EngineCalls, relayAnswer } from './engine-calls.ts';
import type { EngineResponse } from './engine-port.ts';
import type { Response } from './http.ts';
import type { Source } from './merge-streams.ts';
import { wholeLines } from './logs/whole-lines.ts';
import { apiEngineMs } from './limits.ts';

/** The time range of an `/events` request, in milliseconds since the Unix epoch. */
export interface EventSpan {
  readonly sinceMs: number | undefined;
  readonly untilMs: number | undefined;
  /** The boundary between past and live events for this request. */
  readonly nowMs: number;
  /** True if the request includes past events. */
  readonly hasPast: boolean;
  /** True if the range has ended, so the request includes no live events. */
  readonly isOver: boolean;
}

/** The engine's part of an `/events` response. */
export interface EngineEvents {
  /** The engine's error response. If set, the client gets it instead of any events. */
  readonly refusal?: Response;
  /** Past events, one line each. */
  readonly past?: readonly string[];
  /** The stream of live events; absent if the request includes none. */
  readonly live?: Source;
}

/**
 * Fetches the engine's events. It subscribes to live events from `nowMs` first, then reads past
 * events up to `nowMs`, so that no event falls in between.
 * @throws ShoalError `engineUnavailable`, `timeout`
 */
export async function askEngineEvents(
  engine: EngineCalls,
  call: Call,
  span: EventSpan,
): Promise<EngineEvents> {
  const until = span.untilMs === undefined ? undefined : textOf(call, 'until', span.untilMs);
  if (span.isOver) return await askPast(engine, call, span, until);
  const since = span.hasPast ? engineTime(span.nowMs) : undefined;
  const stop = new AbortController();
  const signal = AbortSignal.any([call.request.signal, stop.signal]);
  const response = await engine.open(withSpan(call, since, until), acceptLines, signal);
  if (response.status !== 200) return { refusal: response };
  const live = engineLines(response, stop);
  if (!span.hasPast) return { live };
  let before: EngineEvents = {};
  try {
    before = await askPast(engine, call, span, engineTime(span.nowMs - 1, 999_999));
  } finally {
    // Close the live stream if reading past events failed: it will have no reader.
    if (before.past === undefined) stop.abort();
  }
  return { ...before, live };
}

async function askPast(
  engine: EngineCalls,
  call: Call,
  { sinceMs }: EventSpan,
  until: string | undefined,
): Promise<EngineEvents> {
  const since = sinceMs === undefined ? undefined : textOf(call, 'since', sinceMs);
  const past = await engine.ask(withSpan(call, since, until), apiEngineMs);
  return past.status === 200 ? { past: linesOf(past) } : { refusal: relayAnswer(past) };
}

const acceptLines: ReadonlyMap<string, string> = new Map([
  ['accept', 'application/jsonl, application/x-ndjson;q=0.9'],
]);

/**
 * Yields the engine's event lines. A broken connection ends the stream normally, and the client
 * reconnects. `stop` closes the request to the engine.
 */
function engineLines({ body }: EngineResponse, stop: AbortController): Source {
  return async function* lines(signal) {
    const onAbort = (): void => {
      stop.abort(signal.reason);
    };
    signal.addEventListener('abort', onAbort, { once: true });
    try {
      if (body instanceof Uint8Array) yield body;
      else yield* wholeLines(body);
    } catch (error) {
      if (isShoalError(error)) throw error;
    } finally {
      signal.removeEventListener('abort', onAbort);
      onAbort();
    }
  };
}

function linesOf({ body }: EngineAnswer): readonly string[] {
  return decodeUtf8(body)
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => `${line}\n`);
}

function withSpan(call: Call, since: string | undefined, until: string | undefined): Call {
  const query = new URLSearchParams(call.request.query);
  query.delete('since');
  query.delete('until');
  if (since !== undefined) query.set('since', since);
  if (until !== undefined) query.set('until', until);
  return { ...call, request: { ...call.request, query } };
}

/**
 * Returns `since` or `until` as Unix time, keeping the client's text if it has that form. Some
 * engines cannot parse RFC 3339.
 */
function textOf(call: Call, name: string, ms: number): string {
  const text = call.request.query.get(name) ?? '';
  return /^\d+(?:\.\d+)?$/.test(text) ? text : engineTime(ms);
}

/**
 * Formats a time as Unix seconds with nine decimals. @param nanos nanoseconds within the
 * millisecond
 */
function engineTime(ms: number, nanos = 0): string {
  const whole = Math.floor(ms);
  const thousandths = String(whole % 1000).padStart(3, '0');
  return `${Math.floor(whole / 1000)}.${thousandths}${String(nanos).padStart(6, '0')}`;
}
