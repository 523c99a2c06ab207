// A release waits for the standbys that it adds or grows. One that has fallen behind since does not hold up later releases.
import type { ServiceRow } from '../../../store/rows.ts';
import type { StoreView } from '../../../store/view.ts';
import { activeOperation } from '../../../volumes/rules/changes.ts';
import { homeNode } from '../../../volumes/rules/copies.ts';
import { blockedMoveHold } from '../../../volumes/rules/holds.ts';
import { failedPairing, pairingOf } from '../../../standby/rules/begin.ts';
import {
  activeStandby,
  isInSync,
  pairReportOf,
  standbyName,
} from '../../../standby/rules/pairs.ts';
import { standbyState } from '../../../standby/rules/state.ts';
import {
  gapText,
  reservedBytes,
  sizesIn,
  standbyGaps,
  tiedNames,
} from '../../../standby/rules/wanted.ts';
import { volumeRow } from '../../../volumes/rules/users.ts';
import { failed, type Condition } from './condition.ts';

/** The nodes' reports of their pairs do not wake the release's decider. */
const pollMs = 500;

interface Wait {
  readonly message: string;
  /** The service has still to stop, so its dependents must not start yet. */
  readonly willStop?: boolean;
}

/** Returns what replaces the condition of the service's tasks while its standbys are not ready. */
export function standbyCondition(
  view: StoreView,
  { current: { spec } }: ServiceRow,
  tasks: Condition,
  { startedAtMs, nowMs }: { readonly startedAtMs: number; readonly nowMs: number },
): Condition | undefined {
  if (spec.volumes === undefined || tasks.state === 'failed') return undefined;
  const sizes = sizesIn([spec]);
  // Only the task's node finds the volumes that its image declares.
  const [gap] = standbyGaps(view, spec, sizes);
  if (gap !== undefined) return failed('volume', gapText(gap));
  for (const [name, bytes] of sizes) {
    const failure = failedPairing(volumeRow(view, name));
    if (failure !== undefined && failure.endedAtMs > startedAtMs)
      return failed('volume', `volume ${name} did not get its standby: ${failure.error}`);
    const wait = waitOf(view, name, bytes, startedAtMs);
    if (wait === undefined) continue;
    const { message, willStop } = wait;
    const flags = willStop === true && { isStarted: false, isUp: false };
    const readyAtMs = nowMs + pollMs;
    return { ...tasks, ...flags, state: 'starting', cause: 'volume', message, readyAtMs };
  }
  return undefined;
}

function waitOf(view: StoreView, name: string, bytes: number, sinceMs: number): Wait | undefined {
  const row = volumeRow(view, name);
  if (row === undefined || reservedBytes(view, name) < bytes) {
    const willStop = [name, ...tiedNames(view, [name])].some(
      (one) => reservedBytes(view, one) === 0,
    );
    return { message: `volume ${name} waits for its standby: see "shoal status"`, willStop };
  }
  const report = pairReportOf(homeNode(view, row), row);
  const why =
    blockedMoveHold(view, row)?.reason ?? (standbyState(view, row)?.reason || report?.error);
  const text = (what: string): string => `volume ${name} ${what}${why ? ` (${why})` : ''}`;
  if (activeStandby(row) === undefined)
    return { message: text(`is getting its standby on ${standbyName(view, row)}`), willStop: true };
  if ((pairingOf(row)?.endedAtMs ?? 0) >= sinceMs && !isInSync(view, row))
    return { message: text('is not in sync yet') };
  return report && report.sizeBytes < bytes ? { message: text('is growing') } : undefined;
}

/** Cluster time at which the services' data was last being copied into a pair; 0 if it never was. */
export function conversionEndMs(
  view: StoreView,
  all: readonly { readonly service: ServiceRow | undefined }[],
  nowMs: number,
): number {
  const names = [...sizesIn(all.map(({ service }) => service?.current.spec)).keys()];
  const ends = names.map((name) => {
    const row = volumeRow(view, name);
    const operation = pairingOf(row);
    if (row === undefined || operation === undefined) return 0;
    const isCopying = activeOperation(row) && row.home.established && !blockedMoveHold(view, row);
    return isCopying ? nowMs : operation.endedAtMs;
  });
  return Math.max(0, ...ends);
}
