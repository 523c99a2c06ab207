/** The ranges of history that every node keeps, finest first. Nodes, managers and the history file share these: never change one. */
export const historyRanges = {
  '15m': { stepMs: 10_000, points: 90 },
  '1h': { stepMs: 30_000, points: 120 },
  '6h': { stepMs: 180_000, points: 120 },
  '24h': { stepMs: 600_000, points: 144 },
} as const;

export type HistoryRange = keyof typeof historyRanges;

export function isHistoryRange(text: string): text is HistoryRange {
  return Object.hasOwn(historyRanges, text);
}
