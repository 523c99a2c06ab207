import { parseDuration } from '../../common/pure/duration.ts';
import { labelError, labelValueError, labelWord, ScaleLabel } from '../../common/pure/labels.ts';
import { limits } from '../../common/pure/limits.ts';
import { newScaleSettings, type ScaleSettings } from '../../proto/gen/specs.ts';

type Labels = ReadonlyMap<string, string>;

const downAfterMsMin = 1_000;
const downAfterMsMax = 24 * 3_600_000;

/**
 * Parses a service's `shoal.scale.*` labels. Returns undefined without any. The control API stores the result as `ServiceSpec.scaling`,
 * which all other code reads.
 *
 * @throws ShoalError `invalidSpec {field}`, with the label named in the message
 */
export function parseScaleLabels(labels: Labels): ScaleSettings | undefined {
  const given = Object.values(ScaleLabel).find((name) => labels.has(name));
  if (given === undefined) return undefined;
  const { min, max, requests, rate, cpu } = ScaleLabel;
  if (!labels.has(max)) throw labelError(`label ${given} needs ${max}, the most replicas to run`);
  const settings = newScaleSettings({
    min: count(labels, min),
    max: count(labels, max),
    requests: target(labels, requests, ''),
    rate: target(labels, rate, '/s'),
    cpu: target(labels, cpu, '%'),
    downAfterMs: downAfterMs(labels),
  });
  if (settings.min > settings.max)
    throw labelError(`label ${min}=${settings.min} is above ${max}=${settings.max}`);
  if (![requests, rate, cpu].some((name) => labels.has(name)))
    throw labelError(`label ${max} needs a target per replica: ${requests}, ${rate} or ${cpu}`);
  return settings;
}

function count(labels: Labels, name: string): number {
  const word = labelWord(labels, name) ?? '';
  if (!/^\d+$/.test(word) || Number(word) < 1) refuse(labels, name);
  if (Number(word) > limits.serviceReplicas)
    refuse(labels, name, `must be at most ${limits.serviceReplicas}`);
  return Number(word);
}

/** Returns 0 without the label. */
function target(labels: Labels, name: string, unit: string): number {
  const word = labelWord(labels, name);
  if (word === undefined) return 0;
  const digits = word.endsWith(unit) ? word.slice(0, word.length - unit.length).trim() : word;
  if (!/^\d{1,9}(?:\.\d{1,9})?$/.test(digits) || Number(digits) === 0) refuse(labels, name);
  // Someone who means half a core must not get 0.5 %, and with it the most replicas.
  if (unit === '%' && digits === word) refuse(labels, name);
  return Number(digits);
}

function downAfterMs(labels: Labels): number {
  const durationMs = (parseDuration(labelWord(labels, ScaleLabel.downAfter) ?? '') ?? 0) / 1e6;
  if (durationMs < downAfterMsMin || durationMs > downAfterMsMax)
    refuse(labels, ScaleLabel.downAfter);
  return Math.round(durationMs);
}

function refuse(labels: Labels, name: string, rule?: string): never {
  throw labelValueError(name, labels.get(name)?.slice(0, 100) ?? '', rule);
}
