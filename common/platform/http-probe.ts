import { get } from 'node:http';
import { connect } from 'node:http2';

import type { HttpProbe } from '../ports/task-sockets.ts';

/** Implements `TaskSockets.statusOf`. It reads the body too, because many servers log an error for a client that leaves early. */
export function statusOf(address: string, probe: HttpProbe, outer: AbortSignal): Promise<number> {
  const { host, path, port } = probe;
  const signal = AbortSignal.any([outer, AbortSignal.timeout(probe.timeoutMs)]);
  const headers = {
    'user-agent': 'Shoal-Probe',
    accept: '*/*',
    'x-forwarded-host': host,
    'x-forwarded-proto': probe.isSecure ? 'https' : 'http',
    ...(probe.forwardedUri && {
      'x-forwarded-uri': probe.forwardedUri,
      'x-forwarded-method': 'GET',
    }),
  };
  return new Promise((resolve) => {
    const fail = (): void => resolve(0);
    if (probe.h2c) {
      const session = connect(`http://${address}:${port}`).on('error', fail).on('close', fail);
      session
        .request({ ...headers, ':authority': host, ':path': path }, { signal })
        .on('response', (head) => resolve(head[':status'] ?? 0))
        .on('error', fail)
        .on('close', () => session.destroy())
        .resume();
    } else {
      get({ host: address, port, path, headers: { ...headers, host }, agent: false, signal })
        .on('response', (response) => resolve(response.resume().statusCode ?? 0))
        .on('error', fail)
        .on('close', fail);
    }
  });
}
