import { checkpointSecondsMax } from '../../../common/pure/stacks/checkpoint-limits.ts';
import { parseDuration } from '../../../common/pure/time/duration.ts';
import { routeSecretsIn } from '../../../common/pure/routes/route-secret-name.ts';
import type { ReleaseFile, ReleaseRequest } from '../../../proto/http/release-request.ts';
import type { ComposeBuild, ComposeModel, ComposeService } from '../model.ts';
import { suggestion } from '../load/suggestion.ts';
import { flagOf } from '../load/values.ts';
import { isMapping, isServiceKey, projectKeys, readExtension } from './extension.ts';
import { translateFile, type FileKind } from './files.ts';
import { isNearExtension, nearExtensionText, Place, type KeyFinding } from './findings.ts';
import { translateNetwork } from './networks.ts';
import type { ProjectFacts } from './scope.ts';
import { imageOf, translateService } from './service.ts';
import { findGroups } from './groups.ts';
import { standbyLabel } from '../../../common/pure/labels/labels.ts';
import { regularServices, updateSchedules } from './updates.ts';
import { loginsIn } from '../../../common/pure/routes/login-address.ts';

/** An image that must be built before the release. */
export interface ImageBuild {
  readonly service: string;
  /** The tag that the service's spec names. */
  readonly tag: string;
  readonly platform: string | undefined;
  readonly build: ComposeBuild;
}

export interface Translation {
  /** It must not be sent if a key was refused. */
  readonly request: ReleaseRequest;
  readonly builds: readonly ImageBuild[];
  readonly findings: readonly KeyFinding[];
}

/** Translates a Compose model to a release. Every key that loses or changes its meaning has a finding. */
export function translateProject(model: ComposeModel, facts: ProjectFacts): Translation {
  const findings: KeyFinding[] = [];
  const root = new Place(findings);
  const services = Object.entries(model.services);
  /** The top-level objects that some service uses. Compose creates no others. */
  const used = <Value>(
    all: Readonly<Record<string, Value>> | undefined,
    keysOf: (service: ComposeService) => readonly (string | undefined)[],
  ): [string, Value][] => {
    const keys = new Set(services.flatMap(([, service]) => keysOf(service)));
    return Object.entries(all ?? {}).filter(([key]) => keys.has(key));
  };
  const files = (kind: FileKind): ReleaseFile[] =>
    used(model[kind], (service) => [
      ...(service[kind] ?? []).map(({ source }) => source),
      ...(kind === 'secrets' ? routeSecretsIn(labelsOf(service)).map(({ name }) => name) : []),
    ]).map(([key, file]) => translateFile(file, facts, root.at(kind, key)));
  for (const [key, volume] of Object.entries(model.volumes ?? {})) {
    const place = root.at('volumes', key);
    place.ignoreOthers(volume, 'name external labels driver driver_opts');
    if (volume.driver_opts?.[standbyLabel] !== undefined)
      place.at('driver_opts').refused(`${standbyLabel} belongs in the volume's labels`);
  }
  for (const key of Object.keys(model).filter(isNearExtension))
    root.at(key).ignored(nearExtensionText);
  for (const name of Object.keys(model.jobs ?? {}))
    root
      .at('jobs', name)
      .refused(
        'top-level jobs are not supported: make it a service with x-shoal.schedule, or one in a profile for "shoal compose run"',
      );
  const logins = services.flatMap(([, service]) => loginsIn(labelsOf(service)));
  const groups = findGroups(model, facts);
  const settings = projectSettings(model, root.at('x-shoal'));
  const request: ReleaseRequest = {
    ...settings,
    Updates: {
      Services: regularServices(model),
      Schedules: updateSchedules(model, root),
      Checkpoint: settings.Checkpoint,
    },
    Services: services.map(([name, service]) => ({
      ...translateService({
        model,
        facts,
        name,
        service,
        place: root.at('services', name),
        labels: new Map(),
        containerLabels: new Map(),
        askedPorts: logins.flatMap((login) => (login.service === name ? login.port : [])),
      }),
      Group: groups.get(name),
    })),
    Networks: used(model.networks, ({ networks = {} }) => Object.keys(networks)).map(
      ([key, network]) => translateNetwork(model.name, network, root.at('networks', key)),
    ),
    Secrets: files('secrets'),
    Configs: files('configs'),
    ExternalVolumes: used(model.volumes, ({ volumes = [] }) =>
      volumes.map(({ source }) => source),
    ).flatMap(([, { name, external }]) => (external === true ? name : [])),
  };
  const builds = services.flatMap(([service, { build, image, platform }]) =>
    build ? { service, tag: imageOf(model.name, service, image), platform, build } : [],
  );
  return { request, builds, findings };
}

function refuseUnknownKeys(keys: readonly string[], place: Place): void {
  for (const key of keys.filter((one) => !projectKeys.includes(one))) {
    const hint = suggestion(key, projectKeys) || `; the keys here are ${projectKeys.join(', ')}`;
    place
      .at(key)
      .refused(isServiceKey(key) ? 'it belongs in the x-shoal of a service' : `unknown key${hint}`);
  }
}

/** Reads the project's own `x-shoal`. */
function projectSettings(
  model: ComposeModel,
  place: Place,
): Pick<ReleaseRequest, 'Checkpoint' | 'CheckpointTimeoutSeconds' | 'CheckpointPauseSeconds'> {
  const written = model['x-shoal'] ?? {};
  const given = isMapping(written) ? written : {};
  if (given !== written) place.refused('it must be a mapping');
  refuseUnknownKeys(Object.keys(given), place);
  const { 'checkpoint-timeout': timeout, 'checkpoint-pause': pause } = given;
  const checkpoint = flagOf(given['checkpoint']) === false ? 'off' : given['checkpoint'];
  const limits = {
    CheckpointTimeoutSeconds: limitSeconds(timeout, place.at('checkpoint-timeout')),
    CheckpointPauseSeconds: limitSeconds(pause, place.at('checkpoint-pause')),
  };
  if (checkpoint === 'required' || checkpoint === 'off')
    for (const key of ['checkpoint-timeout', 'checkpoint-pause'].filter((one) => one in given))
      place.at(key).ignored('it limits only "checkpoint: auto"');
  if (checkpoint === 'required' || checkpoint === 'auto' || checkpoint === 'off')
    return { ...limits, Checkpoint: checkpoint };
  if (checkpoint !== undefined) place.at('checkpoint').refused('it must be required, auto or off');
  return limits;
}

function limitSeconds(value: unknown, place: Place): number | undefined {
  const seconds = typeof value === 'string' ? (parseDuration(value.trim()) ?? 0) / 1e9 : 0;
  if (Number.isInteger(seconds) && seconds >= 1 && seconds <= checkpointSecondsMax) return seconds;
  if (value !== undefined)
    place.refused('it must be a duration of whole seconds from 1s to 1h, such as 20s or 5m');
  return undefined;
}

function labelsOf({ labels, deploy, 'x-shoal': extension }: ComposeService): Map<string, string> {
  const typed = readExtension(extension, new Place([])).labels;
  return new Map([...Object.entries({ ...labels, ...deploy?.labels }), ...typed]);
}
