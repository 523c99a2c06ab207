// Decides which builds the cluster already has the result of.
import { basesOf, type Recipe } from '../../../compose/build/recipes.ts';
import { printable } from '../../../render/text.ts';
import { type BuildInputs, buildKeys, type InputParts, readInputs } from './build-inputs.ts';
import type { StackBuilds } from './stack-builds.ts';

export interface Decision {
  readonly recipe: Recipe;
  readonly inputs: BuildInputs;
  /** The id of the cluster's image for each of the recipe's tags. Undefined if it must be built. */
  readonly ids?: readonly string[] | undefined;
  /** The tags whose newest image no node has confirmed. */
  readonly lost: readonly string[];
}

/** Returns a decision for each recipe, in their order. A build from an image that is built again is also built again. */
export async function decideBuilds(
  parts: InputParts & { readonly builds: Pick<StackBuilds, 'find'> },
  isForced: boolean,
  signal: AbortSignal,
): Promise<readonly Decision[]> {
  const { recipes, builds, disk } = parts;
  const decisions = new Map<Recipe, Decision>();
  for (const recipe of recipes) {
    const inputs = await readInputs(parts, recipe, signal);
    const baseIds = basesOf(recipe, recipes).map((base) => decisions.get(base)?.ids?.[0] ?? '');
    const isDue = isForced || recipe.isAlwaysBuilt || baseIds.includes('');
    const Keys = isDue ? [] : buildKeys(disk, inputs, baseIds);
    // Over ssh, each concurrent request would start a process on the manager.
    const found: Awaited<ReturnType<StackBuilds['find']>>[] = [];
    for (const Tag of recipe.tags) found.push(await builds.find({ Tag, Keys }, signal));
    const ids = found.map(({ ID = '' }) => ID);
    const lost = recipe.tags.filter((_, index) => found[index]?.NewestLost);
    decisions.set(recipe, { recipe, lost, inputs, ids: ids.includes('') ? undefined : ids });
  }
  return [...decisions.values()];
}

/** Says which builds are skipped, and why others never are. `force` is the flag that builds all. */
export function decisionLines(decisions: readonly Decision[], force: string): readonly string[] {
  const lines = decisions.flatMap(({ recipe, inputs, ids }) => {
    const { service, secrets, isAlwaysBuilt } = recipe;
    const except = secrets.length > 0 ? ', not counting the values of secrets' : '';
    if (ids !== undefined)
      return `skipping the build of ${service}: the cluster has an image from the same inputs${except} (${force} forces it)`;
    const why = isAlwaysBuilt ? 'it has pull_policy: build' : inputs.unknown;
    return why === undefined ? [] : `cannot skip the build of ${service}: ${why}`;
  });
  return lines.map((line) => printable(line));
}
