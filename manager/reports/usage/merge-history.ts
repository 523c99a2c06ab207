import type { HistoryReport } from '../../../proto/gen/usage.ts';
import type { History, RouteHistory } from '../../../proto/http/history.ts';

type Figure = 'cpuPercent' | 'memoryBytes' | 'requests' | 'errors' | 'latencySumMs';

/** The newest steps, which a node may not have sampled yet. */
const openSteps = 2;

export interface MergeScope {
  readonly points: number;
  /** The index of the step in which the service was created. */
  readonly firstPoint: number;
  readonly hasMissingNodes: boolean;
}

/**
 * Sums the nodes' figures. A step's sum leaves out the nodes that did not measure it. A sum of zero is reported only if no such
 * node may have had a share; otherwise the step is a gap.
 */
export function mergeHistory(
  reports: readonly HistoryReport[],
  scope: MergeScope,
): Pick<History, 'CPUPercent' | 'MemoryBytes'> & { readonly Route: RouteHistory } {
  const length = sampledLength(reports, scope.points);
  const sums = (figure: Figure, share: 'hadTasks' | 'hadRequests'): (number | null)[] =>
    Array.from({ length }, (_, index) => {
      if (index < scope.firstPoint) return null;
      let sum = 0;
      let isMeasured = false;
      let isWhole = !scope.hasMissingNodes;
      for (const report of reports) {
        const value = measured(report.steps[index]?.[figure]);
        if (value !== null) [sum, isMeasured] = [sum + value, true];
        else if (report[share]) isWhole = false;
      }
      // A measured figure of tasks or requests shows that a zero beside it is real.
      const witness = share === 'hadTasks' ? 'memoryBytes' : 'requests';
      const isActive = reports.some(
        (report) => (measured(report.steps[index]?.[witness]) ?? 0) > 0,
      );
      return isActive || (isMeasured && isWhole) ? sum : null;
    });
  const requests = sums('requests', 'hadRequests');
  const latencies = sums('latencySumMs', 'hadRequests').map((sum, index) => {
    const rate = requests[index] ?? 0;
    return sum === null || rate === 0 ? null : sum / rate;
  });
  return {
    CPUPercent: rounded(sums('cpuPercent', 'hadTasks'), 100),
    MemoryBytes: rounded(sums('memoryBytes', 'hadTasks'), 1),
    Route: {
      RequestsPerSecond: rounded(requests, 10_000),
      ErrorsPerSecond: rounded(sums('errors', 'hadRequests'), 10_000),
      LatencyMs: rounded(latencies, 100),
    },
  };
}

/** Returns null for a node's "unknown", and for a value that no measurement gives. */
export function measured(value: number | undefined): number | null {
  return value !== undefined && value >= 0 && value <= Number.MAX_SAFE_INTEGER ? value : null;
}

/** Leaves off the newest steps until every node has sampled them, because a part of their sum would look like a drop. */
function sampledLength(reports: readonly HistoryReport[], points: number): number {
  const isSampled = (index: number): boolean =>
    reports.every(({ steps }) => steps[index]?.sampled === true);
  let length = points;
  while (length > points - openSteps && !isSampled(length - 1)) length -= 1;
  return length;
}

function rounded(values: readonly (number | null)[], scale: number): (number | null)[] {
  return values.map((value) => (value === null ? null : Math.round(value * scale) / scale));
}
