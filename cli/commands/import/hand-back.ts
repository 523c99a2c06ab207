// Undoes an import. Every step can be repeated, so an interrupted run continues from the start.
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import type { Node, Service } from '../../../proto/http/docker-objects.ts';
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';
import { printable } from '../../render/text.ts';
import { CliError, DaemonError } from '../context.ts';
import { apiPath } from '../resources.ts';
import { groupOf, hostnameOf, list, mayRun, type Import } from './cluster.ts';
import { joined } from './findings.ts';
import { sourceLabel } from './plan-objects.ts';
import { pathMounts, volumeMounts } from './plan-volumes.ts';
import { setState, type MovedService, type MoveRecord } from './record.ts';
import { remove, untilSlotStarted, untilStopped, untilUp, update } from './services.ts';
import { confined, isMarked, marked, onePerNode, stopped, withReplicas } from './specs.ts';
import { survey, type Survey } from './survey.ts';

/** Time for the nodes to remove Shoal's bridges, whose subnets the swarm's tasks may need. */
const bridgeRemovalMs = 4000;

/** @throws CliError if the swarm would not find the data that Shoal's tasks have written */
export function checkHandBack(seen: Survey, record: MoveRecord): void {
  const obstacles = [...serviceObstacles(seen, record), ...volumeObstacles(seen, record)];
  if (obstacles.length === 0) return;
  const lines = [
    `${joined(record.names)} cannot be handed back:`,
    ...obstacles.map((one) => `  x ${one}`),
  ];
  throw new CliError(lines.map(printable).join('\n'));
}

/** Names the data on nodes where the swarm will not start the service, such as what an ended task has written. */
export function* dataLeftBehind(seen: Survey, record: MoveRecord): Generator<string> {
  for (const copy of copiesIn(seen, record).filter(({ Spec }) => Spec.Mode.Replicated)) {
    const { Name } = copy.Spec;
    const places = record.services.find(({ spec }) => spec.Name === Name)?.places ?? [];
    const mounted = new Set(volumeMounts(copy).map(({ Source }) => Source));
    const perNode = seen.volumes.filter((one) => one.Home === undefined && mounted.has(one.Name));
    for (const node of seen.shoal.nodes) {
      if (places.some(({ shoal }) => shoal === node.ID)) continue;
      const where = `on ${hostnameOf(node)}, which service ${Name} will not see in the swarm.`;
      for (const volume of perNode)
        if (volume.Copies.some(({ NodeID, Empty }) => NodeID === node.ID && !Empty))
          yield `The volume ${volume.Name} also has data ${where}`;
      if (seen.shoal.tasks.some((task) => task.ServiceID === copy.ID && task.NodeID === node.ID))
        for (const { Source = '' } of pathMounts(copy))
          yield `${Source} may also have data ${where}`;
    }
  }
}

function copiesIn({ shoal }: Survey, { services }: MoveRecord): readonly Service[] {
  return shoal.services.filter(({ Spec }) => services.some(({ spec }) => spec.Name === Spec.Name));
}

function* serviceObstacles(seen: Survey, record: MoveRecord): Generator<string> {
  const { swarm, shoal } = seen;
  const copies = copiesIn(seen, record);
  for (const other of record.state === 'moved' ? shoal.services : [])
    if (record.names.includes(groupOf(other)) && !copies.includes(other))
      yield `service ${other.Spec.Name} was added in Shoal: remove it first`;
  for (const { id, spec, places, hasData } of record.services) {
    if (!swarm.services.some(({ ID }) => ID === id))
      yield `service ${spec.Name} was removed from the swarm`;
    const copy = copies.find(({ Spec }) => Spec.Name === spec.Name);
    if (copy === undefined) continue;
    for (const { hostname, swarm: nodeId } of hasData ? places : []) {
      const node = swarm.nodes.find(({ ID }) => ID === nodeId);
      if (node?.Status.State !== 'ready' || node.Spec.Availability !== 'active')
        yield `service ${spec.Name} has data on ${hostname}, which is not an active node of the swarm`;
    }
    for (const { NodeID } of shoal.tasks.filter(
      (task) => task.ServiceID === copy.ID && mayRun(task),
    )) {
      const node = shoal.nodes.find(({ ID }) => ID === NodeID);
      if (node === undefined) continue;
      const isNew = spec.Mode.Replicated && !places.some((place) => place.shoal === NodeID);
      if (node.Status.State !== 'ready')
        yield `service ${spec.Name} may still run on ${hostnameOf(node)}, which is down`;
      else if (hasData && isNew)
        yield `service ${spec.Name} now runs on ${hostnameOf(node)}, where the swarm would not find its data`;
    }
  }
}

function* volumeObstacles(seen: Survey, record: MoveRecord): Generator<string> {
  const own = copiesIn(seen, record).map(({ Spec }) => Spec.Name);
  // A home that is older than this import says nothing while Shoal has started no task.
  if (own.length === 0 && record.state !== 'moved') return;
  for (const { name, home } of record.volumes) {
    const { Home, Operation, Services = [] } = seen.volumes.find(({ Name }) => Name === name) ?? {};
    const others = Services.filter((service) => !own.includes(service));
    if (home === undefined) continue;
    if (others.length > 0) yield `volume ${name} is also mounted by ${joined(others)} in Shoal`;
    if (Operation !== undefined && Operation.EndedAt === undefined)
      yield `a ${Operation.Kind} of volume ${name} has not ended`;
    if (Home === undefined) yield `volume ${name} was removed`;
    else if (Home.NodeID !== home.shoal)
      yield `volume ${name} has moved to ${Home.Node}: first run "shoal volume move ${shellQuote(name)} ${home.hostname}"`;
  }
}

/** Removes the services from Shoal, and gives them their original specs in the swarm. */
export async function handBack(
  run: Import,
  record: MoveRecord,
  signal: AbortSignal,
): Promise<void> {
  const seen = await survey(run, signal);
  checkHandBack(seen, record);
  await setState(run.swarm, record, 'returning', signal);
  const ids = copiesIn(seen, record).map(({ ID }) => ID);
  run.say("stopping Shoal's tasks");
  // The services stay until their tasks have ended, so that a later run still finds those tasks.
  for (const id of ids) await update(run.api, id, ({ Spec }) => stopped(Spec, false), signal);
  await untilStopped(run, 'shoal', ids, signal);
  checkHandBack(await survey(run, signal), record);
  for (const id of ids) await remove(run.api, apiPath('services', id), signal);
  await removeObjects(run, seen, record, signal);
  if (ids.length > 0) await run.clock.sleep(bridgeRemovalMs, signal);
  run.say("starting the swarm's tasks");
  const returning = record.services.filter(({ id }) =>
    seen.swarm.services.some((one) => one.ID === id && isMarked(one)),
  );
  const nodes = await list(run.swarm, 'nodes', {}, signal);
  // The slow starts come last, because their tasks may need the other services.
  for (const service of returning.toSorted(
    (a, b) => Number(isSpreadBySlot(a)) - Number(isSpreadBySlot(b)),
  ))
    await startInSwarm(run, service, nodes, signal);
  await untilUp(run, 'swarm', returning, signal);
  for (const { id, spec } of returning) await update(run.swarm, id, () => spec, signal);
  await remove(run.swarm, apiPath('configs', record.configId), signal);
}

/** Removes the stacks' copied objects, unless the swarm has lost the original or Shoal still uses the copy. */
async function removeObjects(
  run: Import,
  { swarm, shoal }: Survey,
  { names }: MoveRecord,
  signal: AbortSignal,
): Promise<void> {
  const objectsOf = ({ networks, secrets, configs }: Survey['swarm']) => [
    ...networks.map(({ Id, Labels }) => ({ kind: 'networks', ID: Id, Labels })),
    ...secrets.map(({ ID, Spec: { Labels } }) => ({ kind: 'secrets', ID, Labels })),
    ...configs.map(({ ID, Spec: { Labels } }) => ({ kind: 'configs', ID, Labels })),
  ];
  const originals = new Set(objectsOf(swarm).map(({ ID }) => ID));
  for (const { kind, ID, Labels } of objectsOf(shoal)) {
    if (
      !names.includes(Labels?.[stackNamespaceLabel] ?? '') ||
      !originals.has(Labels?.[sourceLabel] ?? '')
    )
      continue;
    try {
      await remove(run.api, apiPath(kind, ID), signal);
    } catch (error) {
      if (!(error instanceof DaemonError)) throw error;
      run.say(`kept in Shoal: ${error.detail}`);
    }
  }
}

/**
 * The swarm knows nothing of data, so it gets only the nodes that have it. Slots with volumes on
 * different nodes start one by one, each with one more node, which is then the only free one.
 */
async function startInSwarm(
  run: Import,
  service: MovedService,
  nodes: readonly Node[],
  signal: AbortSignal,
): Promise<void> {
  const { id, spec, hasData } = service;
  const usable = nodes.filter(
    ({ Status, Spec }) => Status.State === 'ready' && Spec.Availability === 'active',
  );
  const places = service.places
    .map(({ swarm }) => swarm)
    .filter((one) => hasData || usable.some(({ ID }) => ID === one));
  if (!isSpreadBySlot(service))
    return await update(run.swarm, id, () => marked(confined(spec, places, nodes)), signal);
  for (let count = 1; count <= places.length; count += 1) {
    const next = onePerNode(confined(withReplicas(spec, count), places.slice(0, count), nodes));
    const grow = ({ Spec }: Service): typeof spec | undefined =>
      (Spec.Mode.Replicated?.Replicas ?? 0) < count ? marked(next) : undefined;
    await update(run.swarm, id, grow, signal);
    await untilSlotStarted(run, service, count, signal);
  }
}

function isSpreadBySlot({ hasSlotVolumes, places }: MovedService): boolean {
  return hasSlotVolumes && new Set(places.map(({ swarm }) => swarm)).size > 1;
}
