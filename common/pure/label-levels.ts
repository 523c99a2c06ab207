// The cluster level that a label needs. The managers and the client refuse by the same rule.
import { knownLabels, linksLabel } from './labels.ts';
import { plainLabel } from './route-names.ts';
import { featureLevel, floorLevel, type Feature } from './feature-levels.ts';

// Release 0.7.0 deploys the Compose files from which `linksLabel` is made, and that keeps working.
const featureOfLabel: ReadonlyMap<string, Feature> = new Map(
  knownLabels.flatMap(({ name, feature }) =>
    featureLevel[feature] > floorLevel && name !== linksLabel ? [[name, feature]] : [],
  ),
);

/** The feature that a service's label needs. Undefined if the last release knows the label. */
export function labelFeature(name: string): Feature | undefined {
  return featureOfLabel.get(plainLabel(name));
}
