import type { IncomingMessage, ServerResponse } from 'node:http';

/** Sends `102 Processing`, which keeps Shoal's CLI waiting. Other clients, and proxies, may take that status for the final one, so they get none. */
export function sendInterimResponse(
  { headers, httpVersion }: IncomingMessage,
  response: ServerResponse,
): void {
  const isProxied = httpVersion === '1.0' || 'via' in headers || 'x-forwarded-for' in headers;
  if (headers['user-agent'] === 'shoal' && !isProxied && !response.headersSent)
    response.writeProcessing();
}
