import type { ComposeModel, ComposeService } from '../model.ts';
import { Place, type KeyFinding } from './findings.ts';
import type { Translation } from './translate.ts';

/** Returns the permission bits of a file of the project. */
type ModeOf = (path: string) => number | undefined;

/** Names where a container behaves differently than under Compose, although all keys of its service apply. */
export function runtimeDifferences(
  model: ComposeModel,
  { Services }: Translation['request'],
  modeOf: ModeOf,
): KeyFinding[] {
  const findings: KeyFinding[] = [];
  for (const { Name, Spec } of Services) {
    const service = model.services[Name];
    if (service === undefined) continue;
    const place = new Place(findings, ['services', Name]);
    const isJob = Object.keys(Spec['Mode'] ?? {}).some((mode) => mode.endsWith('Job'));
    if (!isJob) noteLifecycle(service, place, Services.length > 1);
    if (Object.values(service.environment ?? {}).includes(null))
      place.at('environment').changed("a variable without a value does not unset the image's");
    if (service.volumes_from?.some((from) => /^[^:]+:ro$/.test(from)))
      place.at('volumes_from').changed(':ro makes the mounts read-only, which Compose may not');
    noteFileModes(model, service, place, modeOf);
  }
  return findings;
}

function noteLifecycle(
  { scale, pre_stop, deploy = {} }: ComposeService,
  place: Place,
  hasPeers: boolean,
): void {
  if (pre_stop?.length) place.at('pre_stop').changed('it also runs before an update');
  if (hasPeers && (deploy.replicas ?? scale ?? 1) > 1 && deploy.endpoint_mode === undefined)
    place.changed(
      'other services reach all its replicas at one address; a program that needs the address of each one must look up tasks.NAME',
    );
}

/** Compose mounts the file itself. That matters for a script, and for a key that a program wants private. */
function noteFileModes(
  model: ComposeModel,
  service: ComposeService,
  place: Place,
  modeOf: ModeOf,
): void {
  for (const kind of ['secrets', 'configs'] as const) {
    for (const [index, { source, mode }] of (service[kind] ?? []).entries()) {
      const file = model[kind]?.[source]?.file;
      const local = file === undefined || mode !== undefined ? undefined : modeOf(file);
      if (local !== undefined && (local & 0o555) !== 0o444)
        place
          .at(kind, index)
          .changed('the file loses its mode and owner: set "mode" and "uid" (default 0444, root)');
    }
  }
}
