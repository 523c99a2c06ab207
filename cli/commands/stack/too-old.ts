// An older daemon stores or drops what it does not know, and reports success. So the client compares what a deploy needs with the managers' versions.
import { labelFeature } from '../../../common/pure/label-levels.ts';
import {
  releaseHasFeature,
  releaseWith,
  type Feature,
} from '../../../common/pure/feature-levels.ts';
import { shortList } from '../../../proto/http/doctor-report.ts';
import type { DeployRequest } from '../../../proto/http/stacks.ts';
import type { ComposeProject } from '../../compose/load/load.ts';
import type { ComposeModel, KeyPath } from '../../compose/model.ts';
import {
  projectKeys,
  readExtension,
  serviceKeys,
  type KeyFeatures,
} from '../../compose/translate/extension.ts';
import { Place } from '../../compose/translate/findings.ts';
import { at } from '../../render/json-fields.ts';
import { printable } from '../../render/text.ts';
import { CliError, type CommandContext } from '../context.ts';
import { nodeVersions } from '../node/ls.ts';
import { listNodes } from '../resources.ts';

interface Need {
  readonly feature: Feature | undefined;
  /** Empty for a flag. */
  readonly path: KeyPath;
  readonly subject: string;
}

/** @throws CliError with every key, label and flag of the deploy that a manager is too old for */
export async function checkClusterLevel(
  context: CommandContext,
  { model, locate }: Pick<ComposeProject, 'model' | 'locate'>,
  body: DeployRequest,
  signal: AbortSignal,
): Promise<void> {
  const all = [...projectNeeds(model, body), ...serviceNeeds(model, body)];
  // A cluster that takes releases has everything of that level.
  const needs = all.filter((need) => isUnmet(need, releaseWith('releases')));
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
    .map(({ feature = 'base', path, subject }) => {
      const place = path.length === 0 ? '' : `${locate(path)}: ${path.join('.')}: `;
      return `${place}${subject} needs Shoal ${releaseWith(feature)} or later on every manager`;
    });
  const runs = shortList(old.map(({ hostname, version }) => `${hostname} runs ${version}`));
  lines.push(`${runs}: upgrade with "shoal cluster upgrade"`, 'nothing was changed');
  throw new CliError(lines.map((line) => printable(line)).join('\n'));
}

function isUnmet({ feature }: Need, version: string): boolean {
  return feature !== undefined && releaseHasFeature(version, feature) === false;
}

function projectNeeds(model: ComposeModel, body: DeployRequest): Need[] {
  const keys = keyNeeds(projectKeys, model['x-shoal'], ['x-shoal'], body);
  const isDemanded = body.Checkpoint === 'required' && !body.OneOff;
  const flags: [subject: string, feature: Feature, isGiven: unknown][] = [
    ['--checkpoint', 'checkpoints', isDemanded && model['x-shoal']?.['checkpoint'] !== 'required'],
    ['--data-from', 'checkpoints', body.DataFrom],
    ['--expires', 'previews', body.ExpiresSeconds],
  ];
  return [
    ...keys,
    ...flags.flatMap(([subject, feature, isGiven]) =>
      isGiven ? { subject, feature, path: [] } : [],
    ),
  ];
}

function serviceNeeds(model: ComposeModel, body: DeployRequest): Need[] {
  return body.Services.flatMap(({ Name, Spec }) => {
    const path = ['services', Name];
    const extension = model.services[Name]?.['x-shoal'];
    const typed = readExtension(extension, new Place([])).labels;
    const container = at(Spec, 'TaskTemplate', 'ContainerSpec');
    const mounts: unknown[] = [at(container, 'Mounts') ?? []].flat();
    const labels = [Spec, container, ...mounts.map((mount) => at(mount, 'VolumeOptions'))].flatMap(
      (owner) => Object.keys(at(owner, 'Labels') ?? {}),
    );
    // A named route gets one line, for its host.
    const isPartOfRoute = (label: string): boolean =>
      labelFeature(label) === 'namedRoutes' && !label.endsWith('.host');
    return [
      ...keyNeeds(serviceKeys, extension, [...path, 'x-shoal'], body),
      ...[...new Set(labels)]
        .filter((label) => !isPartOfRoute(label))
        .map((label) => ({
          feature: labelFeature(label),
          path: typed.has(label) ? [...path, 'x-shoal'] : path,
          subject: `label ${label}`,
        })),
    ];
  });
}

function keyNeeds(
  keys: KeyFeatures,
  extension: unknown,
  path: KeyPath,
  body: DeployRequest,
): Need[] {
  return Object.entries(keys).flatMap(([key, feature]) =>
    feature === 'client' || (at(extension, key) ?? null) === null || isUnused(key, body)
      ? []
      : { feature, path: [...path, key], subject: 'it' },
  );
}

/** True for a key that is turned off, or that this request does not use. */
function isUnused(key: string, { OneOff, ForOneOff, Checkpoint, Updates }: DeployRequest): boolean {
  if (key === 'updates')
    return Boolean(OneOff ?? ForOneOff) || Object.keys(Updates?.Schedules ?? {}).length === 0;
  if (!key.startsWith('checkpoint')) return false;
  return (
    Boolean(OneOff) || Checkpoint === 'off' || (key !== 'checkpoint' && Checkpoint === 'required')
  );
}
