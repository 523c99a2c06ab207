/** A parsed HTTP request target. */
export interface RequestTarget {
  /** The path without the version prefix, still percent-encoded. */
  readonly path: string;
  readonly query: URLSearchParams;
  /** `1.41` from a prefix `/v1.41`; undefined without one. */
  readonly version: string | undefined;
}

/** Splits a request target into its optional version prefix, path and query. */
export function requestTarget(target: string): RequestTarget {
  const mark = target.indexOf('?');
  const fullPath = mark < 0 ? target : target.slice(0, mark);
  const query = new URLSearchParams(mark < 0 ? '' : target.slice(mark + 1));
  const prefix = /^\/v([0-9.]+)(\/.*)$/.exec(fullPath);
  if (prefix === null) return { path: fullPath, query, version: undefined };
  return { path: prefix[2] ?? '/', query, version: prefix[1] };
}
