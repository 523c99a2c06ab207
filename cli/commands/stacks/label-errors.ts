import { labelOfKey } from '../../../common/pure/labels/label-keys.ts';
import type { PlanNote, StackPlan } from '../../../proto/http/stacks.ts';
import type { ComposeProject } from '../../compose/load/load.ts';
import type { ComposeModel, KeyPath } from '../../compose/model.ts';
import { isMapping } from '../../compose/translate/extension.ts';
import { noteText } from './render/stacks.ts';

/** The manager reports a bad label for the service that has it, or that mounts its volume. This cites the label's own line instead. */
export function withLabelLines(plan: StackPlan, { model, locate }: ComposeProject): StackPlan {
  const located = (note: PlanNote): PlanNote => {
    const path = serviceLabelPath(model, note);
    if (path !== undefined) return { Message: `${locate(path)}: services.${noteText(note)}` };
    const { Name: label = '', Volume: volume } = note.Label ?? {};
    const [key] =
      Object.entries(model.volumes ?? {}).find(
        ([, { name, labels }]) => name === volume && labels?.[label] !== undefined,
      ) ?? [];
    if (key === undefined) return note;
    return {
      Message: `${locate(['volumes', key, 'labels', label])}: volumes.${key}: ${note.Message}`,
    };
  };
  return { ...plan, Errors: plan.Errors.map(located) };
}

/** Finds the key that sets the label. `x-shoal` overrides `deploy.labels`, and that overrides `labels`. */
function serviceLabelPath(
  { services }: ComposeModel,
  { Service: name = '', ServiceLabel: label }: PlanNote,
): KeyPath | undefined {
  const service = services[name];
  if (service === undefined || label === undefined) return undefined;
  const keys = extensionKeys(service['x-shoal'], [], label);
  if (keys !== undefined) return ['services', name, 'x-shoal', ...keys];
  if (service.deploy?.labels?.[label] !== undefined)
    return ['services', name, 'deploy', 'labels', label];
  return service.labels?.[label] === undefined ? undefined : ['services', name, 'labels', label];
}

/** Finds the keys in `x-shoal` that set the label. `value` stands at `keys`. */
function extensionKeys(
  value: unknown,
  keys: readonly string[],
  label: string,
): KeyPath | undefined {
  if (labelOfKey.get(keys.join('.').replaceAll('-', '_')) === label) return keys;
  return Object.entries(isMapping(value) ? value : {})
    .map(([key, inner]) => extensionKeys(inner, [...keys, key], label))
    .find((found) => found !== undefined);
}
