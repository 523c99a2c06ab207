// The scheduling trial of a plan. It packs the tasks greedily, and the scheduler may choose other nodes.
import { isBelowFloor } from '../../../store/levels.ts';
import { asId } from '../../../../common/pure/ids.ts';
import { shellQuote } from '../../../../common/pure/text/shell-quote.ts';
import { NodeAvailability, type ServiceSpec } from '../../../../proto/gen/specs.ts';
import { nodeName, nodeRef } from '../../../specs/nodes/names.ts';
import { isReporting, nodeIs } from '../../../store/node-status.ts';
import { adoptionOf } from '../../../volumes/rules/adoption.ts';
import { activeOperation } from '../../../volumes/rules/changes.ts';
import { holdText, lostHomeHold } from '../../../volumes/rules/holds.ts';
import {
  isBound,
  needsHome,
  mainSlotOf,
  usesOfNextTask,
  usesOfSpec,
} from '../../../volumes/rules/mounts.ts';
import { returningVolumesOfSlot } from '../../../volumes/rules/slots.ts';
import { describeVolume, isHostPath } from '../../../volumes/rules/policy.ts';
import { orMove } from '../../../volumes/rules/remedies.ts';
import { slotsBoundTo, volumeRow } from '../../../volumes/rules/users.ts';
import { Candidate } from '../../../scheduler/candidate.ts';
import { FilterPipeline } from '../../../scheduler/filters/pipeline.ts';
import { noLoad, withTasks, type NodeLoad } from '../../../scheduler/node-index.ts';
import { demandOf } from '../../../scheduler/place-group.ts';
import { nodeMatcher } from '../../../specs/nodes/constraint.ts';
import { isJobSpec } from '../../../store/job.ts';
import { replicasUnder } from '../../../store/replicas.ts';
import type { NodeRow, TaskRow } from '../../../store/rows.ts';
import { isLive, isPlaced, isTerminal } from '../../../store/task-state.ts';
import type { StoreView } from '../../../store/view.ts';
import { homesAround, writingNodes } from '../../data/rules/host-paths.ts';
import { nodesForPaths, nodesWithData, splitText, type PathSurvey } from './path-survey.ts';
import { withDemand } from '../../../scheduler/fit-together.ts';
import { optOutText } from '../../../volumes/rules/groups/group-splits.ts';
import { sizesIn } from '../../../standby/rules/wanted.ts';
import { whyNoCopy } from '../../../standby/rules/room.ts';
import { describeImpairment, isStalled } from '../../../lifecycle/node-health.ts';
import { nodesAwaitingWork } from '../../../operations/turns.ts';

/** Replicas of one service that the trial places. */
const replicasMax = 1000;

export interface TrialService {
  readonly name: string;
  readonly id: string;
  readonly spec: ServiceSpec;
  /** False if its tasks stay where they are. */
  readonly isChanged: boolean;
  /** The node of its placement group. */
  readonly groupNodeId?: string | undefined;
}

export interface TrialOutcome {
  /** The node that has the service's data. */
  readonly node: string | undefined;
  /** The volumes that tie the service and `sharesNodeWith` together, and a node on which all of them fit. */
  readonly volumes: readonly string[];
  readonly home: NodeRow | undefined;
  /** The ids of the nodes that could be `home`. Undefined without such volumes. */
  readonly eligible: readonly string[] | undefined;
  /** The host paths among `volumes` whose node the survey decides. */
  readonly paths: readonly string[];
  readonly sharesNodeWith: readonly string[];
  readonly error: string | undefined;
  readonly warnings: readonly string[];
}

/** Services that are connected by volumes with a home. */
interface Group {
  readonly members: readonly TrialService[];
  readonly volumes: readonly string[];
}

/** A group with what is known about the place of its data. */
interface Located extends Group, Pick<TrialOutcome, 'paths' | 'warnings' | 'error'> {
  /** Those of `paths` in which some node has data. */
  readonly found: readonly string[];
  /** The node that has the rest of the data. */
  readonly node: NodeRow | undefined;
}

type Loads = Map<NodeRow, NodeLoad>;

/**
 * Tries to place the changed services together.
 *
 * @param replacedIds the services whose present tasks make room
 * @param survey what the nodes have said about the host paths, if they were asked
 * @returns the outcome by service name
 */
export function trySchedule(
  view: StoreView,
  services: readonly TrialService[],
  replacedIds: ReadonlySet<string>,
  survey?: PathSurvey,
): ReadonlyMap<string, TrialOutcome> {
  let loads: Loads = new Map(view.nodes().map((node) => [node, loadOf(view, node, replacedIds)]));
  const outcomes = new Map<string, TrialOutcome>();
  const replaced = [...replacedIds]
    .flatMap((id) => view.tasksOfService(asId<'service'>(id)))
    .filter(isLive);
  const groups = groupsOf(view, services).map((group) => locate(view, group, replaced, survey));
  const freedom = ({ node, found, members }: Located): number => {
    if (node !== undefined || found.length > 0 || members.some((one) => one.groupNodeId)) return 0;
    return members.some(({ spec }) => spec.task?.placement?.constraints.length) ? 1 : 2;
  };
  const ordered = groups.toSorted(
    (left, right) => freedom(left) - freedom(right) || memoryOf(right) - memoryOf(left),
  );
  for (const group of ordered) {
    const { members, volumes, node, warnings, paths, found } = group;
    const moves = node !== undefined && mustMove(node, group);
    const anchor = moves ? undefined : node;
    const open = choicesOf(group, { anchor, loads, replaced, survey });
    const choices = withDrbd(view, group, open.choices);
    const error = open.error ?? group.error;
    const best = bestAttempt(view, { members, choices: withinGroup(view, group, choices), loads });
    loads = best.loads;
    const home = best.errors.size === 0 ? best.home : undefined;
    const holder = found.length > 0 ? best.home : anchor;
    const stays = holder ?? (paths.length > 0 && warnings.length === 0 ? home : undefined);
    const move = moves ? [`its constraints exclude ${nodeName(node)}, so its data is moved`] : [];
    for (const { name, isChanged, groupNodeId } of members) {
      const why = best.errors.get(name);
      outcomes.set(name, {
        node: stays && nodeName(stays),
        volumes,
        eligible: eligibleAmong(choices, group),
        home,
        paths,
        sharesNodeWith: members.map((other) => other.name).filter((other) => other !== name),
        error:
          (isChanged ? error : undefined) ??
          (why && misfitText(view, why, { holder, volumes }, view.node(asId(groupNodeId ?? '')))),
        warnings: name === members[0]?.name ? [...warnings, ...move] : [],
      });
    }
  }
  return outcomes;
}

function misfitText(
  view: StoreView,
  why: string,
  { holder, volumes }: { holder: NodeRow | undefined; volumes: readonly string[] },
  ofGroup: NodeRow | undefined,
): string {
  const [lost] = holder && nodeIs(holder, 'suspect', 'down') ? lostHomes(view, volumes) : [];
  if (lost !== undefined) return lost;
  if (holder?.spec.availability === NodeAvailability.drain)
    return `its data is still on ${nodeName(holder)}, which is drained: ${drainAdvice(view, holder, volumes)}`;
  if (holder && isBelowFloor(holder.status.description))
    return `its data is on ${nodeName(holder)}, whose release is too old: upgrade Shoal there`;
  if (holder && isStalled(holder))
    return `its data is on ${nodeName(holder)}, which cannot start tasks because ${describeImpairment(holder)}: try again when that node has recovered`;
  if (holder) return `its data is on ${nodeName(holder)}, where it does not fit: ${why}`;
  return ofGroup
    ? `it does not fit on ${nodeName(ofGroup)} with its placement group: ${why}; if it works apart, ${optOutText}`
    : `it fits no node: ${why}`;
}

/** Says for each volume whose home is out of reach what brings it back. */
function lostHomes(view: StoreView, volumes: readonly string[]): readonly string[] {
  return volumes
    .flatMap((name) => volumeRow(view, name) ?? [])
    .flatMap((row) => lostHomeHold(view, row) ?? [])
    .filter(({ kind }) => kind === 'home-unavailable')
    .map(holdText);
}

/** A drain does not move a volume that no service uses, as after `compose down`. The view has the planned services too, but without tasks. */
function drainAdvice(view: StoreView, holder: NodeRow, volumes: readonly string[]): string {
  const left = volumes
    .flatMap((name) => volumeRow(view, name) ?? [])
    .filter((row) => row.home.nodeId === holder.id && activeOperation(row) === undefined)
    .find(({ id }) =>
      slotsBoundTo(view, id).every(({ service }) => view.tasksOfService(service.id).length === 0),
    );
  return left
    ? `make the node active${orMove(view, left)}`
    : `try again after "shoal node drain --wait ${nodeRef(view, holder)}", or make the node active`;
}

type Choices = readonly (NodeRow | undefined)[];

function eligibleAmong(choices: Choices, { members, volumes }: Group): TrialOutcome['eligible'] {
  if (volumes.length === 0) return undefined;
  return choices.flatMap((node) => (node && suits(node, members) ? node.id : []));
}

/** Narrows the choices to the nodes that can hold the group's standbys. If none can, the plan says why. */
function withDrbd(view: StoreView, { members }: Group, choices: Choices): Choices {
  const sizes = [...sizesIn(members.map(({ spec }) => spec)).values()];
  if (sizes.length === 0) return choices;
  const bytes = sizes.reduce((sum, size) => sum + size, 0);
  const able = choices.filter(
    (node) => node && suits(node, members) && whyNoCopy(view, node, bytes) === undefined,
  );
  return able.length > 0 ? able : choices;
}

/** Narrows the choices to the node of the placement group, unless the data is on another. */
function withinGroup(view: StoreView, { members }: Group, choices: Choices): Choices {
  const node = view.node(asId(members.find((one) => one.groupNodeId)?.groupNodeId ?? ''));
  return node && choices.some((one) => one === undefined || one.id === node.id) ? [node] : choices;
}

/** A path that has a home, or that the stack's tasks write to, stays where it is whatever other nodes have. */
function locate(
  view: StoreView,
  { members, volumes }: Group,
  replaced: readonly TaskRow[],
  survey: PathSurvey | undefined,
): Located {
  const isOpen = (name: string): boolean =>
    isHostPath(name) && !volumeRow(view, name) && writingNodes(view, name, replaced).length === 0;
  const paths = survey && members.some(({ isChanged }) => isChanged) ? volumes.filter(isOpen) : [];
  const found = paths.filter(
    (path) => survey && nodesWithData(survey, view.nodes(), path).length > 0,
  );
  const rest = volumes.filter((name) => !found.includes(name));
  const data = dataOf(view, { members, volumes: rest }, replaced);
  const homed = volumes.filter(isHostPath).flatMap((name) => volumeRow(view, name) ?? []);
  const isSplit = new Set(homed.map(({ home }) => home.nodeId)).size > 1;
  const error = isSplit
    ? splitText(homed.map(({ id, home }) => `${id} on ${home.nodeName}`))
    : data.error;
  return { ...data, members, volumes, paths, found, error };
}

/** The nodes to try for a group's data, the best first. */
function choicesOf(
  { members, volumes, paths }: Located,
  given: {
    readonly anchor: NodeRow | undefined;
    readonly loads: Loads;
    readonly replaced: readonly TaskRow[];
    readonly survey: PathSurvey | undefined;
  },
): { readonly choices: readonly (NodeRow | undefined)[]; readonly error?: string } {
  const { anchor, loads, replaced, survey } = given;
  if (volumes.length === 0) return { choices: [undefined] };
  if (survey === undefined || paths.length === 0)
    return { choices: anchor ? [anchor] : leastBusyFirst(loads) };
  const own = replaced.filter(({ serviceId }) => members.some(({ id }) => id === serviceId));
  const runs = ({ id }: NodeRow): number => Number(own.some(({ nodeId }) => nodeId === id));
  const nodes = leastBusyFirst(loads).toSorted((left, right) => runs(right) - runs(left));
  const choices = nodesForPaths(survey, {
    paths,
    nodes,
    anchor,
    suits: (node) => suits(node, members),
  });
  return typeof choices === 'string' ? { choices: [], error: choices } : { choices };
}

/** New constraints move volumes off their home, but never a host path. */
function mustMove(node: NodeRow, { members, volumes }: Group): boolean {
  return isReporting(node) && !volumes.some(isHostPath) && !suits(node, members);
}

function suits(node: NodeRow, members: Group['members']): boolean {
  return members.every(({ spec }) => nodeMatcher(spec.task?.placement?.constraints ?? [])(node));
}

function leastBusyFirst(loads: Loads): readonly NodeRow[] {
  return [...loads]
    .toSorted(([, left], [, right]) => left.tasks - right.tasks)
    .map(([node]) => node);
}

function loadOf(view: StoreView, node: NodeRow, replacedIds: ReadonlySet<string>): NodeLoad {
  const tasks = view.tasksOfNode(node.id).filter((task) => isPlaced(task) && !isTerminal(task));
  return withTasks(
    noLoad,
    tasks.filter(({ serviceId }) => !replacedIds.has(serviceId)),
  );
}

function memoryOf({ members }: Group): number {
  return members.reduce((sum, { spec }) => sum + (spec.task?.reservations?.memoryBytes ?? 0), 0);
}

function boundVolumes(view: StoreView, { id, spec }: TrialService, slot: number): string[] {
  const uses = usesOfNextTask(view, { serviceId: id, spec, slot });
  const returning = returningVolumesOfSlot(view, spec, slot);
  return [...uses.filter(isBound), ...returning].map(({ name }) => name);
}

function groupsOf(view: StoreView, services: readonly TrialService[]): readonly Group[] {
  let groups: readonly Group[] = [];
  // A volume that is only read has no home to follow, unless something else gave it one.
  const written = services.flatMap(({ id, spec }) =>
    usesOfSpec({ serviceId: id, spec, slot: spec.volumes?.firstSlot ?? 1 }, spec).filter(needsHome),
  );
  const hasHome = (name: string): boolean =>
    volumeRow(view, name) !== undefined || written.some((use) => use.name === name);
  for (const service of services) {
    const own = boundVolumes(view, service, mainSlotOf(view, service.spec)).filter(hasHome);
    const joined = groups.filter(({ volumes }) => volumes.some((name) => own.includes(name)));
    const members = [...joined.flatMap((group) => group.members), service];
    const volumes = [...new Set([...joined.flatMap((group) => group.volumes), ...own])];
    groups = [...groups.filter((group) => !joined.includes(group)), { members, volumes }];
  }
  return groups;
}

/** Finds the node that has the group's data, and what would keep a task from using it. */
function dataOf(
  view: StoreView,
  { members, volumes }: Group,
  replaced: readonly TaskRow[],
): Pick<TrialOutcome, 'warnings' | 'error'> & { readonly node: NodeRow | undefined } {
  const warnings: string[] = [];
  let error: string | undefined;
  const nodes = volumes.flatMap((name) => {
    const home = volumeRow(view, name)?.home;
    if (home && !view.node(asId(home.nodeId))) warnings.push(...lostHomes(view, [name]));
    if (home !== undefined) return view.nodes().filter(({ id }) => id === home.nodeId);
    const subject = describeVolume(name);
    const holders = holdersOf(view, name, members, replaced);
    if (holders.length > 1) {
      const choose = isHostPath(name)
        ? 'add a constraint that names a node'
        : `scale the service to 0 and run "shoal volume adopt ${shellQuote(name)} NODE"`;
      error = `${subject} has separate data on ${holders.map(nodeName).toSorted().join(' and ')}: to keep it so, set x-shoal.volumes to per-node; to use one copy, ${choose}`;
      return [];
    }
    if (holders.length === 1 && isHostPath(name)) return holders;
    const adoption = adoptionOf(view, name);
    if (adoption.kind === 'choose')
      warnings.push(`${subject} ${adoption.why}: choose a copy with "shoal volume adopt"`);
    if (adoption.kind === 'busy')
      warnings.push(
        `the container ${adoption.container} on ${nodeName(adoption.node)} uses ${subject}, and the service waits until it stops`,
      );
    return 'node' in adoption ? [adoption.node] : [];
  });
  const names = [...new Set(nodes.map(nodeName))];
  if (names.length > 1)
    warnings.push(`its volumes are on ${names.join(' and ')}: join them with "shoal volume move"`);
  return { node: nodes[0], warnings, error };
}

/** The nodes that are known to have data under a name without a home. Constraints choose among those of a host path. */
function holdersOf(
  view: StoreView,
  name: string,
  members: Group['members'],
  replaced: readonly TaskRow[],
): readonly NodeRow[] {
  const writing = writingNodes(view, name, replaced);
  if (!isHostPath(name) || writing.length === 1) return writing;
  const all = writing.length > 0 ? writing : homesAround(view, name);
  const suitable = all.filter((node) => suits(node, members));
  return suitable.length > 0 ? suitable : writing;
}

interface Attempt {
  readonly home?: NodeRow | undefined;
  readonly loads: Loads;
  readonly errors: ReadonlyMap<string, string>;
}

/** Tries each of `choices` as the node of the group's data, and returns the attempt with the fewest errors. */
function bestAttempt(
  view: StoreView,
  trial: {
    readonly members: readonly TrialService[];
    readonly choices: readonly (NodeRow | undefined)[];
    readonly loads: Loads;
  },
): Attempt {
  let best: Attempt | undefined;
  for (const home of trial.choices) {
    const loads = new Map(trial.loads);
    const errors = new Map<string, string>();
    for (const service of trial.members.filter(({ isChanged }) => isChanged)) {
      const error = place(view, service, loads, home);
      if (error !== undefined) errors.set(service.name, error);
    }
    if (best === undefined || errors.size < best.errors.size) best = { home, loads, errors };
    if (errors.size === 0) break;
  }
  return best ?? { loads: trial.loads, errors: new Map() };
}

/** Adds the service's tasks to `loads`, or returns the scheduler's reason. A job gives its room back. */
function place(
  view: StoreView,
  service: TrialService,
  loads: Loads,
  home: NodeRow | undefined,
): string | undefined {
  const { id, spec } = service;
  const drainedIds = nodesAwaitingWork(view, view.service(asId<'service'>(id)));
  const demand = { ...demandOf(view, id, spec), drainedIds };
  const score = { occupants: 0, serviceTasks: 0, totalTasks: 0, failures: 0, failedAtMs: 0 };
  const all = [...loads].map(([row, load]) => new Candidate({ ...score, row }, load, demand));
  const mode = spec.mode?.mode;
  const replicas = Math.min(replicasUnder(spec, view.service(asId(id))) ?? 1, replicasMax);
  const first = boundVolumes(view, service, mainSlotOf(view, spec));
  const isAllTied =
    service.groupNodeId !== undefined ||
    boundVolumes(view, service, Number.MAX_SAFE_INTEGER - 1).some((name) => first.includes(name));
  for (let index = 0; index < replicas; index += 1) {
    const isTied = home !== undefined && (index === 0 || isAllTied);
    const pipeline = new FilterPipeline(demand);
    const offers = isTied ? all.filter(({ row }) => row === home) : all;
    const admits = (offer: Candidate): boolean => pipeline.admits(offer);
    const chosen =
      mode?.kind === 'global' ? offers.filter(admits) : [offers.find(admits) ?? []].flat();
    if (chosen.length === 0) return pipeline.reasons() || pipeline.explain();
    for (const candidate of chosen) candidate.place();
  }
  if (isJobSpec(spec)) return undefined;
  for (const { row, occupants } of all.filter((candidate) => candidate.occupants > 0)) {
    loads.set(row, withDemand(loads.get(row) ?? noLoad, demand, occupants));
  }
  return undefined;
}
