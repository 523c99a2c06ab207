import type { Headers } from '../http.ts';

/** The headers that an engine sends on the container routes, apart from `Content-Type`. */
const engineHeaders: ReadonlySet<string> = new Set([
  'api-version',
  'date',
  'docker-experimental',
  'ostype',
  'server',
  'x-docker-container-path-stat',
]);

const engineContentType =
  /^(?:text\/plain|application\/(?:json|jsonl|json-seq|x-ndjson|x-tar|vnd\.docker\.(?:raw|multiplexed)-stream))(?:; ?charset=[\w-]+)?$/i;

/**
 * Returns the headers of a node's response that the manager passes to its client.
 *
 * The API shares its origin with the dashboard, and a worker is trusted less than a manager. A
 * worker therefore cannot set cookies, redirect the client or have a browser render its body.
 */
export function relayedHeaders(headers: Headers): Headers {
  const type = headers.get('content-type') ?? '';
  return new Map([
    ...[...headers].filter(([name, value]) => engineHeaders.has(name) && /^[ -~]*$/.test(value)),
    ['content-type', engineContentType.test(type) ? type : 'application/octet-stream'],
    ['x-content-type-options', 'nosniff'],
  ]);
}
