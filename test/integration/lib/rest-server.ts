import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { buffer } from 'node:stream/consumers';

/** Serves restic's REST protocol from memory, and deletes only locks. It logs to `requests`. */
export function restServer(requests: string[]): Server {
  const files = new Map<string, Buffer>();
  const serve = async (request: IncomingMessage, response: ServerResponse): Promise<unknown> => {
    const [path = ''] = (request.url ?? '').split('?');
    requests.push(`${request.method} ${path}`);
    if (request.method === 'POST') {
      files.set(path, await buffer(request));
      return response.end();
    }
    if (request.method === 'DELETE')
      return response.writeHead(path.includes('/locks/') && files.delete(path) ? 200 : 403).end();
    if (path.endsWith('/')) {
      const names = [...files.keys()].filter((name) => name.startsWith(path) && name !== path);
      return response.end(JSON.stringify(names.map((name) => name.slice(path.length))));
    }
    const [, first, last] = /(\d+)-(\d*)/.exec(request.headers.range ?? '') ?? [];
    const bytes = files
      .get(path)
      ?.subarray(Number(first ?? 0), last ? Number(last) + 1 : undefined);
    if (bytes === undefined) return response.writeHead(404).end();
    return response.writeHead(first ? 206 : 200, { 'content-length': bytes.length }).end(bytes);
  };
  return createServer((request, response) => void serve(request, response));
}
