// Route tables and certificates for tests of the proxy's HTTP routes.
import { execFileSync } from 'node:child_process';
import {
  newProxyBackend,
  newProxyCertificate,
  newProxyRoute,
  type ProxyCertificate,
  type ProxyRoute,
} from '../../../proto/gen/node.ts';
import type { Backend, BackendGroup } from '../sockets.ts';

/** Builds an HTTP route from `host` to the backends of a service with the same name. */
export function routeTo(
  host: string,
  group: Pick<BackendGroup, 'port'> & {
    readonly backends: readonly Pick<Backend, 'taskId' | 'address'>[];
  },
  fields: Partial<ProxyRoute> = {},
): ProxyRoute {
  const backends = group.backends.map(({ taskId, address }) =>
    newProxyBackend({ taskId, address, port: group.port }),
  );
  return newProxyRoute({
    serviceId: `id-${host}`,
    serviceName: host,
    hosts: [host],
    backends,
    ...fields,
  });
}

/** A self-signed P-256 certificate, which a client can also use as its CA. */
export function selfSigned(...hosts: string[]): ProxyCertificate {
  return selfSignedWith('ec -pkeyopt ec_paramgen_curve:P-256', hosts);
}

/** @param key the argument of `openssl req -newkey` */
export function selfSignedWith(key: string, hosts: string[]): ProxyCertificate {
  const names = hosts.map((host) => `DNS:${host}`).join();
  const request = `req -x509 -newkey ${key} -nodes -keyout - -days 2`;
  const pem = execFileSync(
    'openssl',
    [...request.split(' '), '-subj', `/CN=${hosts[0]}`, '-addext', `subjectAltName=${names}`],
    { encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] },
  );
  const split = pem.indexOf('-----BEGIN CERTIFICATE');
  return newProxyCertificate({ hosts, keyPem: pem.slice(0, split), chainPem: pem.slice(split) });
}
