import type { PlanNote, StackPlan } from '../../../proto/http/stacks.ts';
import type { ComposeProject } from '../../compose/load/load.ts';

/** The manager reports a volume's bad label for the service that mounts it. This cites the label's own line instead. */
export function withLabelLines(plan: StackPlan, { model, locate }: ComposeProject): StackPlan {
  const located = (note: PlanNote): PlanNote => {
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
