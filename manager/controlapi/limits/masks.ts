// A plan is made on the whole cluster, so its sentences can name the other users of something that is granted or taken.
import { isPredefinedNetwork } from '../../../common/pure/network-kinds.ts';
import { isGranted, isInScope } from '../../../common/pure/stack-scope.ts';
import { Table } from '../../../proto/gen/objects.ts';
import type { PlanNote, StackPlan } from '../../../proto/http/stacks.ts';
import { ownsVolume } from '../../releases/owners.ts';
import { stackOf } from '../../specs/stack.ts';
import type { Planned } from '../stacks/plan.ts';
import { foreignSpecs, type Limit } from './refusal.ts';

const hidden = '(hidden)';

/**
 * Returns a function that replaces the names and ids of foreign objects in a sentence.
 * @param own the names of the caller's services in the Compose file, which a service without a stack may have too
 */
export function foreignNameMask(
  limit: Pick<Limit, 'view' | 'scope'>,
  own: readonly string[] = [],
): (text: string) => string {
  const { view, scope } = limit;
  const services = view
    .services()
    .filter(({ current }) => !isInScope(scope, stackOf(current.spec)));
  const networks = view
    .networks()
    .filter(
      ({ id, spec }) =>
        !spec.ingress &&
        !isPredefinedNetwork(id) &&
        !isInScope(scope, stackOf(spec)) &&
        !isGranted(scope, 'network', spec.name),
    );
  const names = new Set([
    ...services.flatMap(({ id, current }) => [id, current.spec.name]),
    ...networks.flatMap(({ id, spec }) => [id, spec.name]),
  ]).difference(new Set(own));
  const stacks = new Set([
    ...view.rows(Table.stacks).map(({ id }) => id),
    ...foreignSpecs(limit).map(stackOf),
  ]);
  // A volume or a stack may be named like an ordinary word, such as `data`.
  const isForeign = (word: string, before: string): boolean =>
    names.has(word) ||
    names.has(word.replace(/\..*/, '')) ||
    (before.endsWith('stack ') && stacks.has(word) && !isInScope(scope, word)) ||
    ((before.endsWith('volume ') || /[^a-z]/.test(word)) &&
      view.row(Table.volumes, word) !== undefined &&
      !ownsVolume(view, scope, word) &&
      !isGranted(scope, 'volume', word));
  return (text) =>
    text.replaceAll(/[\w/](?:[\w./-]*\w)?/g, (word, at: number) =>
      isForeign(word, text.slice(0, at)) ? hidden : word,
    );
}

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
