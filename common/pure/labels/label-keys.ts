import { RouteLabel, serviceLabels, VolumeLabel } from './labels.ts';

/** The label of each key of `x-shoal`: `shoal.http.strip-path` is `route.strip_path`. */
export const labelOfKey: ReadonlyMap<string, string> = new Map([
  ...[...serviceLabels.keys()].map((label): [string, string] => [
    label
      .replace(/^shoal\./, '')
      .replace(/^http\./, 'route.')
      .replaceAll('-', '_'),
    label,
  ]),
  ['volumes.policy', VolumeLabel.policy],
  ['route', RouteLabel.host],
]);
