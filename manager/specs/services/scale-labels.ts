import { parseDuration } from '../../../common/pure/time/duration.ts';
import {
  labelError,
  labelValueError,
  labelWord,
  ScaleLabel,
} from '../../../common/pure/labels/labels.ts';
import { limits } from '../../../common/pure/limits.ts';
import { newScaleSettings, type ScaleSettings } from '../../../proto/gen/specs.ts';

type Labels = ReadonlyMap<string, string>;

const durationMsMin = 1_000;
const durationMsMax = 24 * 3_600_000;

/**
 * Parses a service's `shoal.scale.*` labels. Returns undefined without any. The control API stores the result as `ServiceSpec.scaling`,
 * which all other code reads.
 *
 * @throws ShoalError `invalidSpec {field}`, with the label named in the message
 */
export function parseScaleLabels(labels: Labels): ScaleSettings | undefined {
  const given = Object.values(ScaleLabel).find((name) => labels.has(name));
  if (given === undefined) return undefined;
  const { min, max, requests, rate, cpu, downAfter, idle } = ScaleLabel;
  if (!labels.has(max)) throw labelError(`label ${given} needs ${max}, the most replicas to run`);
  const least = count(labels, min, 0);
  const settings = newScaleSettings({
    min: least,
    max: count(labels, max, 1),
    requests: target(labels, requests, ''),
    rate: target(labels, rate, '/s'),
    cpu: target(labels, cpu, '%'),
    downAfterMs: durationOf(labels, downAfter),
    idleMs: least === 0 ? durationOf(labels, idle) : 0,
  });
  if (settings.min > settings.max)
    throw labelError(`label ${min}=${settings.min} is above ${max}=${settings.max}`);
  if (labels.has(idle)) durationOf(labels, idle);
  const onlySleeps = least === 0 && settings.max === 1;
  if (!onlySleeps && ![requests, rate, cpu].some((name) => labels.has(name)))
    throw labelError(`label ${max} needs a target per replica: ${requests}, ${rate} or ${cpu}`);
  return settings;
}

function count(labels: Labels, name: string, least: number): number {
  const word = labelWord(labels, name) ?? '';
  if (!/^\d+$/.test(word) || Number(word) < least) refuse(labels, name);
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

function durationOf(labels: Labels, name: string): number {
  const durationMs = (parseDuration(labelWord(labels, name) ?? '') ?? 0) / 1e6;
  if (durationMs < durationMsMin || durationMs > durationMsMax) refuse(labels, name);
  return Math.round(durationMs);
}

function refuse(labels: Labels, name: string, rule?: string): never {
  throw labelValueError(name, labels.get(name)?.slice(0, 100) ?? '', rule);
}
