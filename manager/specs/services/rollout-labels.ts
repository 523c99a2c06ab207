import { parseDuration } from '../../../common/pure/time/duration.ts';
import { labelValueError, labelWord, RolloutLabel } from '../../../common/pure/labels/labels.ts';
import { newRolloutSettings, type RolloutSettings } from '../../../proto/gen/specs.ts';

type Labels = ReadonlyMap<string, string>;

/** The limit of an update that has a canary or is part of a release, unless the label sets another. */
export const maxErrorsDefault = 0.05;
const canaryMsMin = 1_000;
const canaryMsMax = 24 * 3_600_000;

/**
 * Parses a service's `shoal.update.*` labels. Returns undefined without any. The control API stores the result as `ServiceSpec.rollout`.
 *
 * @throws ShoalError `invalidSpec {field}`, with the label named in the message
 */
export function parseRolloutLabels(labels: Labels): RolloutSettings | undefined {
  if (!Object.values(RolloutLabel).some((name) => labels.has(name))) return undefined;
  return newRolloutSettings({ maxErrors: maxErrorsOf(labels), ...canaryOf(labels) });
}

function maxErrorsOf(labels: Labels): number {
  const word = labelWord(labels, RolloutLabel.maxErrors);
  if (word === undefined) return maxErrorsDefault;
  // No share of errors can exceed another by more than 1.
  return word === 'off' ? 1 : (shareOf(word) ?? refuse(labels, RolloutLabel.maxErrors));
}

function canaryOf(labels: Labels): Partial<RolloutSettings> {
  const word = labelWord(labels, RolloutLabel.canary);
  if (word === undefined) return {};
  const [share = '', time = '', ...rest] = word.split(':').map((part) => part.trim());
  const canaryShare = shareOf(share) ?? 0;
  const canaryMs = Math.round((parseDuration(time) ?? 0) / 1e6);
  const isTimed = canaryMs >= canaryMsMin && canaryMs <= canaryMsMax;
  if (canaryShare === 0 || rest.length > 0 || (!isTimed && time !== 'manual'))
    refuse(labels, RolloutLabel.canary);
  return { canaryShare, canaryMs };
}

/** The percent sign is required, because `0.5` could mean a half or half a percent. */
function shareOf(word: string): number | undefined {
  const percent = Number(/^(\d{1,3}(?:\.\d{1,3})?) ?%$/.exec(word)?.[1]);
  return percent <= 100 ? percent / 100 : undefined;
}

function refuse(labels: Labels, name: string): never {
  throw labelValueError(name, labels.get(name)?.slice(0, 100) ?? '');
}
