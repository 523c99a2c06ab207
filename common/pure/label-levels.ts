// The cluster level that a label needs. The managers and the client refuse by the same rule.
import { HookLabel, knownLabels, linksLabel, ownersLabel } from './labels.ts';
import { plainLabel } from './route-names.ts';
import { featureLevel, type Feature } from './feature-levels.ts';

/** Release 0.3.0 deploys the Compose files from which these labels are made, and that keeps working. */
const optionalLabels: readonly string[] = [HookLabel.pre_stop, ownersLabel, linksLabel];

const featureOfLabel: ReadonlyMap<string, Feature> = new Map(
  knownLabels
    .filter(({ name, on }) => on !== 'node' && on !== 'cluster' && !optionalLabels.includes(name))
    .map(({ name, feature }) => [name, feature]),
);

/** The newest feature that a label needs. Undefined if every cluster that takes releases knows the label. */
export function labelFeature(name: string): Feature | undefined {
  const own = featureOfLabel.get(plainLabel(name));
  const isNamed = own !== undefined && plainLabel(name) !== name;
  if (isNamed && featureLevel[own] < featureLevel.namedRoutes) return 'namedRoutes';
  return own !== undefined && featureLevel[own] > featureLevel.releases ? own : undefined;
}
