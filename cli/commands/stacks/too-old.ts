// A daemon of the last release stores or drops what it does not know, and reports success. So the client compares what a deploy needs with the managers' versions.
import { serviceLabels } from '../../../common/pure/labels/labels.ts';
import { plainLabel } from '../../../common/pure/routes/route-names.ts';
import {
  releaseHasFeature,
  releaseWith,
  type Feature,
} from '../../../common/pure/cluster/feature-levels.ts';
import { shortList } from '../../../common/pure/text/phrases.ts';
import type { DeployRequest } from '../../../proto/http/stacks.ts';
import type { ComposeProject } from '../../compose/load/load.ts';
import type { ComposeModel, KeyPath } from '../../compose/model.ts';
import { readExtension } from '../../compose/translate/extension.ts';
import { Place } from '../../compose/translate/findings.ts';
import { at } from '../../render/json-fields.ts';
import { printable } from '../../render/text.ts';
import { CliError, type CommandContext } from '../context.ts';
import { nodeVersions } from '../node/ls.ts';
import { listNodes } from '../resources.ts';

/** A label of the deploy that the last release does not know. */
interface Need {
  readonly feature: Feature;
  readonly path: KeyPath;
  readonly label: string;
}

/** @throws CliError with every label of the deploy that a manager is too old for */
export async function checkClusterLevel(
  context: CommandContext,
  { model, locate }: Pick<ComposeProject, 'model' | 'locate'>,
  body: DeployRequest,
  signal: AbortSignal,
): Promise<void> {
  const needs = labelNeeds(model, body);
  if (needs.length === 0) return;
  const versions = await nodeVersions(context, signal);
  const isOld = (version = ''): boolean => needs.some((need) => isUnmet(need, version));
  if (![...versions.values()].some((version) => isOld(version))) return;
  const old = (await listNodes(context, signal))
    .map((node) => ({ ...node, version: versions.get(node.id) ?? '' }))
    .filter(({ manager, version }) => manager && isOld(version));
  if (old.length === 0) return;
  const lines = needs
    .filter((need) => old.some(({ version }) => isUnmet(need, version)))
    .map(
      ({ feature, path, label }) =>
        `${locate(path)}: ${path.join('.')}: label ${label} needs Shoal ${releaseWith(feature)} or later on every manager`,
    );
  const runs = shortList(old.map(({ hostname, version }) => `${hostname} runs ${version}`));
  lines.push(`${runs}: upgrade with "shoal cluster upgrade"`, 'nothing was changed');
  throw new CliError(lines.map((line) => printable(line)).join('\n'));
}

function isUnmet({ feature }: Need, version: string): boolean {
  return releaseHasFeature(version, feature) === false;
}

function labelNeeds(model: ComposeModel, body: DeployRequest): Need[] {
  return body.Services.flatMap(({ Name, Spec }) => {
    const typed = readExtension(model.services[Name]?.['x-shoal'], new Place([])).labels;
    return Object.keys(at(Spec, 'Labels') ?? {}).flatMap((label) => {
      const feature = serviceLabels.get(plainLabel(label))?.feature;
      const path = ['services', Name, ...(typed.has(label) ? ['x-shoal'] : [])];
      return feature === undefined ? [] : { feature, path, label };
    });
  });
}
