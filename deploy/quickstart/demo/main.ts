/**
 * The program of the demo's image. Its argument chooses the tier: `web` or `counter`.
 *
 * A web replica reads a token from a secret and sends it to the counter, which it finds by name. The counter counts the
 * visits that carry the right token, in a volume. `/exit` ends a web replica with an error, to show how a task is replaced.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type RequestListener } from 'node:http';
import { hostname } from 'node:os';

const port = 8080;
const countPath = '/data/count';
const counterLimitMs = 3_000;
const replica = process.env['REPLICA'] ?? 'a replica';
const authorization = `Bearer ${readFileSync('/run/secrets/token', 'utf8').trim()}`;

type Reply = readonly [status: number, text: string];

function makeCounter(): (request: IncomingMessage) => Reply {
  let visits = existsSync(countPath) ? Number(readFileSync(countPath, 'utf8')) : 0;
  return (request) => {
    if (request.headers.authorization !== authorization) return [403, 'the token is wrong'];
    visits += 1;
    writeFileSync(countPath, String(visits));
    return [200, `${process.env['WORD'] ?? 'visit'} ${String(visits)}, counted by ${replica}`];
  };
}

async function askCounter(): Promise<Reply> {
  const host = process.env['COUNTER_HOST'];
  if (host === undefined) return [200, 'read the secret; there is no counter'];
  try {
    const response = await fetch(`http://${host}:${String(port)}/`, {
      headers: { authorization },
      signal: AbortSignal.timeout(counterLimitMs),
    });
    return [response.ok ? 200 : 502, (await response.text()).trim()];
  } catch (error) {
    const cause = error instanceof Error ? (error.cause ?? error) : error;
    return [502, `cannot reach "${host}": ${String(cause)}`];
  }
}

async function visit(request: IncomingMessage): Promise<Reply> {
  const [status, text] = request.url === '/exit' ? [200, 'ends now'] : await askCounter();
  return [status, `${replica} on ${process.env['NODE_HOSTNAME'] ?? hostname()}: ${text}`];
}

const isCounter = process.argv[2] === 'counter';
const reply = isCounter ? makeCounter() : visit;

const respond: RequestListener = (request, response) => {
  if (!isCounter && request.url === '/exit') response.once('close', () => process.exit(1));
  void Promise.resolve(reply(request)).then(([status, text]) => {
    const headers = { 'content-type': 'text/plain; charset=utf-8', connection: 'close' };
    response.writeHead(status, headers).end(`${text}\n`);
  });
};

const server = createServer(respond);
// The first process of a container ignores signals that it has no handler for.
process.once('SIGTERM', () => {
  server.close(() => process.exit(0));
});
server.listen(port, () => {
  console.log(`${replica} listens on port ${String(port)}`);
});
