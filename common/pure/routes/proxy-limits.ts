/** The limits by which a proxy refuses clients that may have done nothing wrong. Nodes report these names: never rename one. */
export const proxyLimits = [
  'capacity',
  'client-connections',
  'client-memory',
  'client-requests',
  'connection-limit',
  'rate-limit',
  'timeout',
  'untrusted-proxy',
] as const;

export type ProxyLimit = (typeof proxyLimits)[number];

export function isProxyLimit(name: string): name is ProxyLimit {
  return (proxyLimits as readonly string[]).includes(name);
}
