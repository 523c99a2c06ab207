import type * as http from 'node:http';

/** Hop-by-hop headers, which a proxy never forwards. */
const hopByHop: ReadonlySet<string> = new Set([
  'connection',
  'keep-alive',
  'proxy-authenticate',
  'proxy-connection',
  'te',
  'transfer-encoding',
  'upgrade',
]);

/** Headers that are forwarded even if the `Connection` header lists them as hop-by-hop. */
const alwaysForwarded: ReadonlySet<string> = new Set(['content-length', 'host']);

/** Returns the end-to-end headers of a request or response: those that a proxy forwards. */
export function endToEnd(
  parsed: http.IncomingHttpHeaders,
  raw: readonly string[],
): http.OutgoingHttpHeaders {
  const named = new Set(
    (parsed.connection ?? '').split(',').map((name) => name.trim().toLowerCase()),
  );
  const headers: http.OutgoingHttpHeaders = {};
  for (const [rawName, value] of pairs(raw)) {
    const name = rawName.toLowerCase();
    if (hopByHop.has(name) || (named.has(name) && !alwaysForwarded.has(name))) continue;
    const before = headers[name];
    headers[name] = before === undefined ? value : [...asList(before), value];
  }
  // Node throws if a message that is not chunked announces trailers.
  if (parsed['transfer-encoding'] === undefined) delete headers['trailer'];
  return headers;
}

function asList(value: http.OutgoingHttpHeader): string[] {
  return Array.isArray(value) ? value : [String(value)];
}

/**
 * Serialises the status line and headers of a response, for writing to a raw socket.
 * @param instead header lines that replace `Connection`, `Keep-Alive` and `Transfer-Encoding`.
 */
export function rawHead(incoming: http.IncomingMessage, instead: readonly string[] = []): string {
  const lines = [`HTTP/1.1 ${incoming.statusCode ?? 502} ${incoming.statusMessage ?? ''}`];
  const replaced = instead.length > 0 ? ['connection', 'keep-alive', 'transfer-encoding'] : [];
  for (const [name, value] of pairs(incoming.rawHeaders)) {
    if (!replaced.includes(name.toLowerCase())) lines.push(`${name}: ${value}`);
  }
  return [...lines, ...instead, '', ''].join('\r\n');
}

/** Converts Node's flat list of raw headers to name-value pairs. */
export function pairs(raw: readonly string[]): [string, string][] {
  const found: [string, string][] = [];
  for (let index = 0; index + 1 < raw.length; index += 2) {
    found.push([raw[index] ?? '', raw[index + 1] ?? '']);
  }
  return found;
}
