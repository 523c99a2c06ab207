/**
 * Sends HTTP requests until its input ends: `main.ts PORT REQUESTS_PER_SECOND ADDRESS [ROUTE_HOST [notes]]`.
 *
 * Writes one line of JSON for each request: `{"atMs":…,"replica":"…"}` or `{"atMs":…,"error":"…"}`. Every request has a
 * connection of its own and 5 s; a slow one does not hold up the next. Requests for a route's host share keep-alive connections.
 * With `notes`, the requests go to `/note?0`, `/note?1` and so on, every second one is a POST, and each has 70 s.
 */
import { Agent, request } from 'node:http';

const port = Number(process.argv[2]);
const periodMs = 1000 / Number(process.argv[3]);
const host = process.argv[4];
const routeHost = process.argv[5];
const route = routeHost
  ? { agent: new Agent({ keepAlive: true }), headers: { host: routeHost } }
  : {};
const sendsNotes = process.argv[6] === 'notes';
const limitMs = sendsNotes ? 70_000 : 5_000;

let sent = 0;
let open = 0;
let isEnding = false;

function ask(): void {
  const atMs = Date.now();
  open += 1;
  const finish = (result: Readonly<Record<string, unknown>>): void => {
    process.stdout.write(`${JSON.stringify({ atMs, tookMs: Date.now() - atMs, ...result })}\n`);
    open -= 1;
    if (isEnding && open === 0) process.exit(0);
  };
  const note = sendsNotes && { path: `/note?${sent}`, method: sent % 2 === 0 ? 'GET' : 'POST' };
  sent += 1;
  const options = { host, port, agent: false, timeout: limitMs, ...route, ...note };
  const call = request(options, (response) => {
    let text = '';
    response.setEncoding('utf8');
    response.on('data', (chunk: string) => {
      text += chunk;
    });
    response.once('error', (error) => {
      finish({ error: error.message });
    });
    response.once('end', () => {
      finish(
        response.statusCode === 200
          ? { replica: text.trim() }
          : { error: `status ${String(response.statusCode)}` },
      );
    });
  });
  call.once('timeout', () => call.destroy(new Error('no answer in time')));
  call.once('error', (error) => {
    finish({ error: error.message });
  });
  call.end();
}

const timer = setInterval(ask, periodMs);
process.stdin.resume();
process.stdin.once('end', () => {
  isEnding = true;
  clearInterval(timer);
  if (open === 0) process.exit(0);
});
