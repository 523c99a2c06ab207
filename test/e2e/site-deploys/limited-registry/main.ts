// A program that stands in front of a registry, and answers 429 while a file exists: main.ts PORT REGISTRY FILE DELAY_MS
// The delay holds up the version check, with which an engine begins each lookup. containerd and BuildKit begin with the manifest instead.
import { existsSync } from 'node:fs';
import { createServer, request as forward } from 'node:http';

const [port = '', registry = '', file = '', delayMs = '0'] = process.argv.slice(2);
const limited = '{"errors":[{"code":"TOOMANYREQUESTS","message":"pull rate limit reached"}]}';

createServer((request, response) => {
  const { method, url = '', headers } = request;
  if (existsSync(file) && url !== '/v2/') {
    response.writeHead(429, { 'content-type': 'application/json' }).end(limited);
    return;
  }
  const outgoing = forward(`http://${registry}${url}`, { method, headers }, (answer) => {
    answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers));
  });
  outgoing.on('error', () => response.destroy());
  const skipsCheck = /containerd|buildkit/.test(headers['user-agent'] ?? '');
  const isLookup = skipsCheck ? method === 'HEAD' && url.includes('/manifests/') : url === '/v2/';
  setTimeout(() => request.pipe(outgoing), isLookup ? Number(delayMs) : 0);
}).listen(Number(port), '127.0.0.1', () => {
  console.log('listening');
});
