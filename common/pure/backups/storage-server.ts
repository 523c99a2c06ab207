/** The server that a restic location names. */
export interface StorageServer {
  /** In lower case, and an IPv6 address without its brackets. */
  readonly host: string;
  readonly port: number;
}

const withServer = /^(s3|rest|sftp):((?:https?:)?\/\/)?(?:[^/]*@)?(\[[^\]]+\]|[^:/]+)(?::(\d+))?/;

/** Undefined for a directory, and for a backend whose location has no host. */
export function serverOfLocation(location: string): StorageServer | undefined {
  const [, backend, scheme, name, digits] = withServer.exec(location) ?? [];
  if (name === undefined) return undefined;
  const host = name.toLowerCase().replaceAll(/[[\]]|\.$/g, '');
  // In `sftp:HOST:PATH`, digits after the colon begin the path.
  if (backend === 'sftp') return { host, port: Number((scheme && digits) ?? 22) };
  return { host, port: Number(digits ?? (scheme === 'http://' ? 80 : 443)) };
}
