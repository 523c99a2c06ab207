import type { ProxyHttp } from '../../../proto/gen/node.ts';

/** A TCP port on which the proxy serves HTTP routes. */
export interface HttpListenPort {
  readonly port: number;
  readonly protocol: 'http' | 'https';
}

/** Returns the ports that a route table needs: HTTP for any route, and HTTPS for a route with TLS. */
export function httpListenPorts(http: ProxyHttp | undefined): HttpListenPort[] {
  if (http === undefined || http.routes.length === 0) return [];
  const ports: HttpListenPort[] = [{ port: http.httpPort, protocol: 'http' }];
  if (http.routes.some(({ tls }) => tls)) ports.push({ port: http.httpsPort, protocol: 'https' });
  return ports.filter(({ port }) => port !== 0);
}
