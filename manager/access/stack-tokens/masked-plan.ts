// A plan is made on the whole cluster, so its sentences can name the other users of something that is granted or taken.
import type { PlanNote, StackPlan } from '../../../proto/http/stacks.ts';
import { ownsVolume } from '../../stacks/plan/rules/owners.ts';
import type { Planned } from '../../stacks/plan/plan.ts';
import { foreignSpecs, type Limit } from '../scope/refusal.ts';
import { foreignNameMask, hidden } from '../scope/masks.ts';

export function maskedPlan(limit: Limit, { plan, services }: Planned): StackPlan {
  const own = services.map(({ name }) => name);
  const mask = foreignNameMask(limit, own);
  const isOwn = (name: string): boolean => mask(name) === name;
  const reasons = new Set(
    services.flatMap(({ spec }) => spec.group?.links.map(({ reason }) => reason) ?? []),
  );
  const foreignReasons = foreignSpecs(limit)
    .flatMap(({ group }) => group?.links.map(({ reason }) => reason) ?? [])
    .filter((reason) => reason !== '' && !reasons.has(reason));
  const sentence = (text: string): string =>
    mask(foreignReasons.reduce((rest, one) => rest.replaceAll(one, hidden), text));
  const note = (one: PlanNote): PlanNote => ({ ...one, Message: sentence(one.Message) });
  return {
    ...plan,
    Services: plan.Services.map((one) => ({
      ...one,
      SharesNodeWith: one.SharesNodeWith.filter(isOwn),
    })),
    Groups: plan.Groups?.map((one) => ({
      ...one,
      Services: one.Services.map(mask),
      Reasons: one.Reasons.map(sentence),
    })),
    VolumeNodes: Object.fromEntries(
      Object.entries(plan.VolumeNodes ?? {}).filter(([name]) => isOwn(`volume ${name}`)),
    ),
    // The snapshots under a new name may be those of a stack that is gone.
    EmptyVolumes: plan.EmptyVolumes?.filter(({ Name }) =>
      ownsVolume(limit.view, limit.scope, Name),
    ),
    Standbys: plan.Standbys?.filter(({ Volume }) => isOwn(`volume ${Volume}`)).map((one) => ({
      ...one,
      Stops: one.Stops.map(mask),
    })),
    Questions: plan.Questions.map((one) => ({ ...one, Text: sentence(one.Text) })),
    Errors: plan.Errors.map(note),
    Warnings: plan.Warnings.map(note),
  };
}
