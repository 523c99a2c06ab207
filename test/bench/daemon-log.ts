import { readFile } from 'node:fs/promises';

/** The daemon's log messages that the benchmarks count. */
export const logged = {
  sessionOpened: 'node has a session',
  sessionLost: 'session ended',
  nodeDown: 'node is down',
} as const;

export interface LogEntry {
  readonly wallMs: number;
  /** The host name of the daemon that wrote the entry. */
  readonly node: string;
  /** The node that the entry is about. */
  readonly nodeId?: string;
}

/** The entries with `message` in the daemons' logs at `paths` since `sinceMs`, oldest first. */
export async function logEntries(
  paths: readonly string[],
  message: string,
  sinceMs = 0,
): Promise<readonly LogEntry[]> {
  const texts = await Promise.all(paths.map((path) => readFile(path, 'utf8')));
  return texts
    .flatMap((text) => text.split('\n'))
    .filter((line) => line.endsWith(`"msg":"${message}"}`))
    .map((line) => JSON.parse(line) as LogEntry & { readonly time: string })
    .map((entry) => Object.assign(entry, { wallMs: Date.parse(entry.time) }))
    .filter(({ wallMs }) => wallMs >= sinceMs)
    .toSorted((a, b) => a.wallMs - b.wallMs);
}
