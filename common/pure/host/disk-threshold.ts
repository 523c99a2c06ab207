import { diskThresholdLabel, labelValueError } from '../labels/labels.ts';

export const defaultDiskThreshold = 85;
const rule = 'must be a percentage from 10 to 99, or off';

/** A nearly full disk counts as such until it is this many percentage points below the threshold. */
export const diskMarginPercent = 5;

/** Reads a node's threshold in percent. Undefined if it is off, or if the stored label is not valid. */
export function diskThresholdOf(labels: ReadonlyMap<string, string>): number | undefined {
  const text = labels.get(diskThresholdLabel);
  if (text === undefined) return defaultDiskThreshold;
  const digits = /^([1-9]\d)\s*%?$/.exec(text.trim())?.[1];
  return digits === undefined ? undefined : Number(digits);
}

/** @throws ShoalError `invalidSpec` */
export function checkDiskThreshold(labels: ReadonlyMap<string, string>): void {
  const text = labels.get(diskThresholdLabel) ?? '';
  if (diskThresholdOf(labels) === undefined && text.trim().toLowerCase() !== 'off')
    throw labelValueError(diskThresholdLabel, text, rule);
}
