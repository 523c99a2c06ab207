import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { onTestFinished } from 'vitest';
import { restServer } from '../../lib/rest-server.ts';

/** Serves restic's REST protocol from memory until the test ends, and deletes only locks. Returns the location, and logs to `requests`. */
export async function startAppendOnlyServer(requests: string[] = []): Promise<string> {
  const server = restServer(requests);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return `rest:http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
}
