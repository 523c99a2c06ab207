import type * as http from 'node:http';

import { relayBody } from './chunks.ts';
import { type EngineSocket, mayRetry } from './engine-http.ts';
import { hasBody, requestHeaders } from './request-headers.ts';
import { endToEnd, pairs } from './raw-headers.ts';
import { respondUnreachable } from './error-responses.ts';

/** Forwards one request to the engine and relays the response. Both bodies are streamed. */
export function passThrough(
  engine: EngineSocket,
  path: string,
  request: http.IncomingMessage,
  response: http.ServerResponse,
): void {
  const call = {
    method: request.method ?? 'GET',
    path,
    headers: { ...requestHeaders(request), ...transferEncoding(request) },
    hasBody: hasBody(request),
  };
  let outgoing = engine.open(call);
  const ask = (): void => {
    const asked = outgoing;
    let isAnswered = false;
    asked.once('response', (incoming) => {
      isAnswered = true;
      relayResponse(engine, incoming, response);
    });
    asked.on('error', (error) => {
      // The engine may reject an upload early and close. The client then gets that response, not
      // the write error.
      if (isAnswered || response.destroyed) return;
      if (!mayRetry(asked)) {
        respondUnreachable(response, error);
        return;
      }
      outgoing = engine.open(call, true);
      ask();
    });
    sendBody(request, asked);
  };
  ask();
  response.once('close', () => {
    outgoing.destroy();
  });
}

/** Node chunks the body of a GET or DELETE only if this header is set. Unframed, the body would reach the engine as a second request. */
function transferEncoding(request: http.IncomingMessage): http.OutgoingHttpHeaders {
  const coding = request.headers['transfer-encoding'];
  return coding === undefined ? {} : { 'transfer-encoding': coding };
}

/** Streams the request body and its trailers to the engine, with backpressure. */
function sendBody(request: http.IncomingMessage, outgoing: http.ClientRequest): void {
  if (!hasBody(request)) {
    outgoing.end();
    return;
  }
  request.pipe(outgoing, { end: false });
  request.once('end', () => {
    addTrailers(outgoing, request);
    outgoing.end();
  });
  // If the engine closes early, discard the rest of the body: some clients read the response only
  // after they have sent everything.
  outgoing.once('close', () => {
    request.unpipe(outgoing);
    request.resume();
  });
}

function addTrailers(outgoing: http.OutgoingMessage, incoming: http.IncomingMessage): void {
  const trailers = pairs(incoming.rawTrailers);
  if (trailers.length > 0) outgoing.addTrailers(trailers);
}

/** Streams the engine's response to the client, with backpressure. */
export function relayResponse(
  engine: EngineSocket,
  incoming: http.IncomingMessage,
  response: http.ServerResponse,
): void {
  engine.noteApiVersion(incoming.headers['api-version']);
  if (response.destroyed) {
    incoming.destroy();
    return;
  }
  if (!writeHead(incoming, response)) {
    incoming.destroy();
    response.destroy();
    return;
  }
  flushSoon(incoming, response);
  incoming.on('error', () => {
    response.destroy();
  });
  relayBody(incoming, response);
  incoming.once('end', () => {
    addTrailers(response, incoming);
    response.end();
  });
}

/**
 * Copies status and headers to the response. Returns false if Node rejects them, as it does status
 * 99.
 */
function writeHead(incoming: http.IncomingMessage, response: http.ServerResponse): boolean {
  const headers = endToEnd(incoming.headers, incoming.rawHeaders);
  const status = incoming.statusCode ?? 502;
  // Node throws if a response without a body announces trailers.
  if (response.req.method === 'HEAD' || status === 204 || status === 304) delete headers['trailer'];
  response.sendDate = false;
  try {
    response.writeHead(status, incoming.statusMessage ?? '', headers);
    return true;
  } catch {
    return false;
  }
}

/**
 * Flushes the response headers unless body data follows at once. The engine sends the headers of
 * `/wait` long before the body, and `docker run` waits for them.
 */
function flushSoon(incoming: http.IncomingMessage, response: http.ServerResponse): void {
  let isFlushed = false;
  incoming.once('data', () => {
    isFlushed = true;
  });
  incoming.once('end', () => {
    isFlushed = true;
  });
  setImmediate(() => {
    if (!isFlushed && !response.destroyed) response.flushHeaders();
  });
}
