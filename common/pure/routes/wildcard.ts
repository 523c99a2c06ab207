/** Returns the wildcard that matches `host`, as `*.example.com` for `a.example.com`, or an empty string if there is none. */
export function wildcardOf(host: string): string {
  const dot = host.indexOf('.');
  return dot < 1 ? '' : `*${host.slice(dot)}`;
}
