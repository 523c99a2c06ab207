import type { NodeNames } from '../cluster-api.ts';
import { logEntries, logged, type LogEntry } from '../daemon-log.ts';

export interface Recovery {
  /** The nodes whose session the kill ended. */
  readonly orphans: number;
  /** The time from the kill to the first moment at which every node had a session; infinite until then. */
  readonly recoveredMs: number;
  /** The nodes that have a session now. */
  readonly connected: number;
}

/**
 * Replays the sessions in the logs of all daemons. A node may have its session with any manager, so
 * a kill ends only some.
 */
export async function recoveryOf(
  logs: readonly string[],
  names: NodeNames,
  killed: string,
  killedMs: number,
): Promise<Recovery> {
  const lost = await logEntries(logs, logged.sessionLost);
  const opened = await logEntries(logs, logged.sessionOpened);
  const entries = [...lost, ...opened].toSorted((a, b) => a.wallMs - b.wallMs);
  const openings = new Set(opened);
  const managerOf = new Map<unknown, string>();
  const apply = (entry: LogEntry): void => {
    if (openings.has(entry)) managerOf.set(names.get(entry.nodeId), entry.node);
    else managerOf.delete(entry.node);
  };

  for (const entry of entries) if (entry.wallMs <= killedMs) apply(entry);
  const orphans = [...managerOf].filter((pair) => pair.includes(killed));
  for (const [name] of orphans) managerOf.delete(name);
  let recoveredMs = Infinity;
  for (const entry of entries.filter(({ wallMs }) => wallMs > killedMs)) {
    apply(entry);
    if (managerOf.size === names.size) recoveredMs = Math.min(recoveredMs, entry.wallMs - killedMs);
  }
  return { orphans: orphans.length, recoveredMs, connected: managerOf.size };
}
