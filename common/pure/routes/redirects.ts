// Applies the redirects of a route. The proxy answers with them, and the managers follow them to find loops.

/** See `Redirect` in proto/specs.proto. */
interface Rule {
  readonly from: string;
  readonly isPrefix: boolean;
  readonly to: string;
  readonly keepsRest: boolean;
}

export function findRedirect<One extends Rule>(all: readonly One[], path: string): One | undefined {
  return all.find(
    ({ from, isPrefix }) => path === from || (isPrefix && path.startsWith(`${from}/`)),
  );
}

/** The path or URL to which a rule sends `path`, without a query. The rest begins with a slash, so it cannot extend the host of a URL. */
export function redirectTarget({ from, to, keepsRest }: Rule, path: string): string {
  const target = keepsRest ? to + path.slice(from.length) : to;
  // A browser reads `//host` and `/\host` as another site.
  return target.replace(/^[/\\]+/, '/') || '/';
}
