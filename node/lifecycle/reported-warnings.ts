import { boundedWarnings } from '../../common/pure/host/node-warnings.ts';

/** The warnings in a node's description. Every change is a Raft write, so they follow the node's own warnings with a delay. */
export interface ReportedWarnings {
  readonly reported: readonly string[];
  readonly reportedAtMs: number;
  /** The node's warnings at the last poll. */
  readonly polled: readonly string[];
}

export const noWarnings: ReportedWarnings = { reported: [], reportedAtMs: -Infinity, polled: [] };

/** The shortest time between two reports. */
const reportPauseMs = 30_000;
/** The same, if only numbers have changed, such as the free space. */
const numbersPauseMs = 600_000;

/** Takes one poll of the node's warnings. A warning is reported once two polls in a row have it. `reported` keeps its identity until it changes. */
export function stepWarnings(
  state: ReportedWarnings,
  warnings: readonly string[],
  nowMs: number,
): ReportedWarnings {
  const polled = boundedWarnings(warnings);
  const known = new Set([...state.polled, ...state.reported].map(withoutNumbers));
  const lasting = polled.filter((text) => known.has(withoutNumbers(text)));
  const before = state.reported.join('\n');
  const after = lasting.join('\n');
  const pauseMs = withoutNumbers(before) === withoutNumbers(after) ? numbersPauseMs : reportPauseMs;
  if (before === after || nowMs - state.reportedAtMs < pauseMs) return { ...state, polled };
  return { reported: lasting, reportedAtMs: nowMs, polled };
}

function withoutNumbers(text: string): string {
  return text.replaceAll(/\d+/g, '0');
}
