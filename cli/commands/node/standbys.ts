// Waits for the two copies of volumes, so that the next node does not go while one of them is behind.
import type { ClusterVolume } from '../../../proto/http/volumes.ts';
import { printable } from '../../render/text.ts';
import { CliError, type CommandContext } from '../context.ts';
import { callRoute } from '../shoal-api.ts';
import { checkWith, type Observation, waitFor } from '../waiter.ts';

/** The volumes with a standby. */
export async function listPairs(
  context: CommandContext,
  signal: AbortSignal,
): Promise<readonly ClusterVolume[]> {
  const volumes = await callRoute(
    context,
    'GET /shoal/volumes',
    { query: { size: false } },
    signal,
  );
  return volumes.filter(({ Standby }) => Standby !== undefined);
}

export function hasCopyOn({ Home, Standby }: ClusterVolume, nodeId: string): boolean {
  return Home?.NodeID === nodeId || Standby?.NodeID === nodeId;
}

interface SyncWait {
  readonly names: readonly string[];
  /** A node that is being emptied. A volume that keeps a copy there is not awaited. */
  readonly leftId?: string | undefined;
  /** It does not apply to a resync, which takes as long as the data needs. */
  readonly timeoutMs: number;
}

/** @throws CliError if an awaited standby stays behind */
export async function untilInSync(
  context: CommandContext,
  { names, leftId = '', timeoutMs }: SyncWait,
  signal: AbortSignal,
): Promise<void> {
  if (names.length === 0) return;
  const isAwaited = (one: ClusterVolume): boolean =>
    names.includes(one.Name) && !hasCopyOn(one, leftId);
  let sinceMs = context.clock.nowMs();
  const observe = async (isResumed: boolean): Promise<Observation<true>> => {
    const pairs = await listPairs(context, signal);
    const open = pairs.filter((one) => one.Standby?.State !== 'in-sync' && isAwaited(one));
    const nowMs = context.clock.nowMs();
    if (isResumed || open.some(({ Standby }) => Standby?.State === 'resyncing')) sinceMs = nowMs;
    if (open[0] !== undefined && nowMs - sinceMs >= timeoutMs)
      throw new CliError(printable(`${lineOf(open[0])}; see "shoal status"`));
    return {
      lines: new Map(open.map((one) => [one.Name, lineOf(one)])),
      result: open.length === 0 || undefined,
    };
  };
  await waitFor(context, { observe, pollMs: 1000, advice: () => checkWith('volume ls') }, signal);
}

function lineOf({ Name, Standby }: ClusterVolume): string {
  const percent = Standby?.ResyncPercent === undefined ? '' : ` (${Standby.ResyncPercent}%)`;
  return `the standby of volume ${Name} is not in sync: ${Standby?.Reason ?? Standby?.State}${percent}`;
}
