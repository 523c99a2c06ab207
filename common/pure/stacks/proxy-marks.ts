/** The reverse proxies that find containers through the engine's socket. */
export const proxyKinds = ['traefik', 'caddy', 'nginx-proxy'] as const;

export type ProxyKind = (typeof proxyKinds)[number];

const caddyLabel = /^caddy(?:_\d+)?(?:\.|$)/;

/** The proxies that route to a container with these labels and these names of variables. */
export function proxiesAskedFor(
  labels: ReadonlyMap<string, string>,
  variables: readonly string[],
): readonly ProxyKind[] {
  const has = (pattern: RegExp): boolean => labels.keys().some((name) => pattern.test(name));
  const kinds: ProxyKind[] = [];
  if (has(/^traefik\./i) && !isHiddenFromTraefik(labels)) kinds.push('traefik');
  if (has(caddyLabel)) kinds.push('caddy');
  if (variables.some(isProxyVariable)) kinds.push('nginx-proxy');
  return kinds;
}

export function isHiddenFromTraefik(labels: ReadonlyMap<string, string>): boolean {
  return labels.get('traefik.enable')?.toLowerCase() === 'false';
}

/** True for a variable, as `NAME` or `NAME=value`, that makes nginx-proxy route to its container. */
function isProxyVariable(entry: string): boolean {
  return /^VIRTUAL_HOST(?:_MULTIPORTS)?(?:=|$)/.test(entry);
}

/** Hides a container or a service from these proxies. By default, Traefik routes to every container. */
export function withoutProxyMarks<
  Spec extends { readonly labels: ReadonlyMap<string, string>; readonly env?: readonly string[] },
>(spec: Spec): Spec {
  const labels = new Map([...spec.labels].filter(([name]) => !caddyLabel.test(name)));
  const env = spec.env?.filter((entry) => !isProxyVariable(entry));
  return { ...spec, ...(env && { env }), labels: labels.set('traefik.enable', 'false') };
}
