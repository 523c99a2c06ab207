import type * as http from 'node:http';

import { endToEnd } from './raw-headers.ts';

/** True if the request's headers announce a body. */
export function hasBody(request: http.IncomingMessage): boolean {
  return (
    request.headers['transfer-encoding'] !== undefined ||
    Number(request.headers['content-length'] ?? 0) > 0
  );
}

/**
 * Returns the headers to forward to the engine. A request without a body gets `Content-Length: 0`:
 * Node would otherwise send a POST chunked, and the engine answers 400 to a body that it does not
 * expect.
 */
export function requestHeaders(request: http.IncomingMessage): http.OutgoingHttpHeaders {
  const headers = endToEnd(request.headers, request.rawHeaders);
  // Node's server has already sent `100 Continue`.
  delete headers['expect'];
  if (request.headers['transfer-encoding'] !== undefined) delete headers['content-length'];
  else if (headers['content-length'] === undefined) headers['content-length'] = '0';
  return headers;
}
