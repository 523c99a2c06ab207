// Carries out an import. Every step can be repeated, so an interrupted run continues from the start.
import type { DataObject } from '../../../proto/http/docker-objects.ts';
import { printable } from '../../render/text.ts';
import { CliError } from '../context.ts';
import { apiPath, printWarnings } from '../resources.ts';
import { callRoute } from '../shoal-api.ts';
import { list, mayRun, type Import } from './cluster.ts';
import { joined } from './findings.ts';
import { sourceLabel, type Objects } from './plan-objects.ts';
import type { Move, MovedService } from './record.ts';
import { readSecrets } from './secrets.ts';
import { tasksOf, untilReleased, untilStopped, untilUp, update } from './services.ts';
import { confined, isMarked, stopped, withAssignedPorts } from './specs.ts';
import { readVolumes } from './survey.ts';

export async function createObjects(
  run: Import,
  objects: Objects,
  signal: AbortSignal,
): Promise<void> {
  const post = async (path: string, body: object, query = {}): Promise<void> => {
    await run.api.call({ method: 'POST', path, query, body }, signal);
  };
  const copyOf = ({ ID, Spec }: DataObject): object => ({
    ...Spec,
    Labels: { ...Spec.Labels, [sourceLabel]: ID },
  });
  if (objects.secrets.length > 0) run.say('reading the secrets');
  await readSecrets(
    run,
    objects.secrets,
    (secret, value) => post('/secrets/create', { ...copyOf(secret), Data: value.toBase64() }),
    signal,
  );
  for (const config of objects.configs) await post('/configs/create', copyOf(config));
  for (const network of objects.networks) await post('/networks/create', network);
  for (const { ID, Version, Spec } of objects.nodes)
    await post(apiPath('nodes', ID, 'update'), Spec, { version: String(Version.Index) });
}

/** Stops the services in the swarm and starts them in Shoal, on the same nodes. */
export async function moveServices(run: Import, move: Move, signal: AbortSignal): Promise<void> {
  const { api } = run;
  const { services, volumes } = move;
  run.say("stopping the swarm's tasks");
  for (const service of services) await stopInSwarm(run, service, signal);
  await untilStopped(
    run,
    'swarm',
    services.map(({ id }) => id),
    signal,
  );
  await untilReleased(
    run,
    volumes.map(({ name }) => name),
    signal,
  );
  const nodes = await list(api, 'nodes', {}, signal);
  const existing = new Set((await list(api, 'services', {}, signal)).map(({ Spec }) => Spec.Name));
  const hasStarted = services.some(({ shoalSpec }) => existing.has(shoalSpec.Name));
  await adoptVolumes(run, { volumes, hasStarted }, signal);
  run.say("starting Shoal's tasks");
  for (const { shoalSpec, places } of services) {
    if (existing.has(shoalSpec.Name)) continue;
    const body = confined(
      shoalSpec,
      places.map(({ shoal }) => shoal),
      nodes,
    );
    printWarnings(run, await api.call({ method: 'POST', path: '/services/create', body }, signal));
  }
  await untilUp(run, 'shoal', services, signal);
  for (const { shoalSpec } of services.filter(({ spec }) => spec.Mode.Replicated))
    await update(api, shoalSpec.Name, () => shoalSpec, signal);
}

/** @throws CliError if the record no longer describes the service */
async function stopInSwarm(
  { swarm }: Import,
  moved: MovedService,
  signal: AbortSignal,
): Promise<void> {
  const { id, spec, places, hasData } = moved;
  const live = (await tasksOf(swarm, [id], signal)).filter(mayRun);
  const isInPlace = ({ NodeID, Slot = 0 }: (typeof live)[number]): boolean =>
    !moved.hasSlotVolumes || places[Slot - 1]?.swarm === NodeID;
  const isUnmoved =
    joined(live.map(({ NodeID = '' }) => NodeID)) === joined(places.map((place) => place.swarm)) &&
    live.every(isInPlace);
  await update(
    swarm,
    id,
    (service) => {
      const isSame = JSON.stringify(withAssignedPorts(service)) === JSON.stringify(spec);
      if (!isMarked(service) && (!isSame || (hasData && !isUnmoved)))
        throw new CliError(
          printable(
            `service ${spec.Name} has changed or moved in the swarm since the import began`,
          ),
        );
      return stopped(spec, true);
    },
    signal,
  );
}

/** @throws CliError if a volume has moved since Shoal's tasks started, because the swarm's copy is then stale */
async function adoptVolumes(
  run: Import,
  { volumes, hasStarted }: Pick<Move, 'volumes'> & { readonly hasStarted: boolean },
  signal: AbortSignal,
): Promise<void> {
  const known = await readVolumes(run, signal);
  for (const { name, home } of volumes) {
    if (home === undefined || known.find(({ Name }) => Name === name)?.Home?.NodeID === home.shoal)
      continue;
    if (hasStarted)
      throw new CliError(printable(`the home of volume ${name} is no longer ${home.hostname}`));
    await callRoute(
      run,
      'POST /shoal/volumes/adopt',
      { body: { Name: name, Node: home.shoal } },
      signal,
    );
  }
}
