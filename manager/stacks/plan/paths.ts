// The absolute paths that a release begins to mount: what the plan says about them, and the homes that keep its word.
import { ShoalError } from '../../../common/pure/errors.ts';
import { shortList } from '../../../common/pure/text/phrases.ts';
import { MountType, type Mount, type ServiceSpec } from '../../../proto/gen/specs.ts';
import type { PlannedPath, StackPlan } from '../../../proto/http/stacks.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { readVolume, setHome } from '../../volumes/rules/changes.ts';
import { needsHome, usesOfSpec } from '../../volumes/rules/mounts.ts';
import { cleanPath, isHostPath } from '../../volumes/rules/policy.ts';
import { volumeRow } from '../../volumes/rules/users.ts';
import { overlaps } from '../data/rules/host-paths.ts';
import { nodesWithData, pathState, surveyedCopy, type PathSurvey } from './rules/path-survey.ts';
import type { TrialOutcome } from './rules/trial.ts';
import { nodeMatcher } from '../../specs/nodes/constraint.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import type { Change } from '../../proposer/submit.ts';
import type { PlanDraft } from './draft.ts';
import type { ServicePlan } from './service.ts';

function bindsOf(spec: ServiceSpec | undefined): readonly Mount[] {
  return (spec?.task?.container?.mounts ?? [])
    .filter(({ type, source }) => type === MountType.bind && !source.includes('{{'))
    .map((mount) => ({ ...mount, source: cleanPath(mount.source) }));
}

/** The paths about which the nodes are asked: those that lack a home, and those that are new to the service. */
export function newPathsOf(
  view: StoreView,
  { id, action, spec, before }: ServicePlan,
): readonly string[] {
  if (action === 'unchanged' || action === 'orphan' || action === 'remove') return [];
  const homed = usesOfSpec({ serviceId: id, spec, slot: spec.volumes?.firstSlot ?? 1 }, spec)
    .filter(needsHome)
    .map(({ name }) => name)
    .filter(isHostPath);
  const old = new Set(bindsOf(before?.current.spec).map(({ source }) => source));
  const added = bindsOf(spec)
    .map(({ source }) => source)
    .filter(
      (source) =>
        !old.has(source) && homed.some((path) => source.startsWith(path) && overlaps(path, source)),
    );
  return [...new Set([...homed.filter((path) => !volumeRow(view, path)), ...added])];
}

/** Lists the new paths with their nodes, and lets the staging store those nodes as their homes. */
export function planPaths(
  draft: PlanDraft,
  survey: PathSurvey,
  services: readonly ServicePlan[],
  outcomes: ReadonlyMap<string, TrialOutcome>,
): readonly PlannedPath[] {
  const planned = new Map<string, PlannedPath>();
  const homes = new Map<string, NodeRow>();
  for (const service of services) {
    const { node, home, paths = [] } = outcomes.get(service.name) ?? {};
    if (node === undefined || home === undefined) continue;
    for (const path of paths) homes.set(path, home);
    for (const one of pathsAt(draft, survey, service, home)) planned.set(one.Path, one);
  }
  for (const [path, node] of homes) {
    draft.creations.push((view) => homeChange(view, path, node));
    const container = surveyedCopy(survey, node, path)?.copy?.foreignContainer;
    if (container)
      draft.warnings.push({
        Message: `the container ${container} on ${nodeName(node)} uses host path ${path}, and the service waits until it stops`,
      });
  }
  askAboutSilentNodes(draft, survey, services, outcomes);
  return [...planned.values()];
}

function pathsAt(
  draft: PlanDraft,
  survey: PathSurvey,
  service: ServicePlan,
  home: NodeRow,
): readonly PlannedPath[] {
  const Node = nodeName(home);
  return newPathsOf(draft.view, service).flatMap((Path) => {
    const State = pathState(survey, home, Path);
    if (State === undefined) return [];
    const holders = State === 'data' ? [] : nodesWithData(survey, draft.view.nodes(), Path);
    if (holders.length > 0)
      draft.ask(
        `leave/${service.name}/${Path}`,
        `${service.name} would start on ${Node} without the data that ${shortList(holders.map(nodeName))} has in host path ${Path}.`,
      );
    const mustExist = bindsOf(service.spec).some(
      (one) => one.source === Path && !one.bindCreateMountpoint,
    );
    if (State !== 'missing' || !mustExist) return { Path, Node, State };
    const Message = `host path ${Path} does not exist on ${Node}, and the mount does not create it: create it first`;
    draft.errors.push({ Service: service.name, Message });
    return [];
  });
}

/** A node that the constraints exclude matters only if it may have the only data. */
function askAboutSilentNodes(
  draft: PlanDraft,
  survey: PathSurvey,
  services: readonly ServicePlan[],
  outcomes: ReadonlyMap<string, TrialOutcome>,
): void {
  const { view } = draft;
  for (const node of view.nodes()) {
    const why = survey.answers.get(node.id);
    if (typeof why !== 'string') continue;
    const paths = services.flatMap(({ name, spec }) => {
      const isAllowed = nodeMatcher(spec.task?.placement?.constraints ?? [])(node);
      return (outcomes.get(name)?.paths ?? []).filter(
        (path) => isAllowed || nodesWithData(survey, view.nodes(), path).length === 0,
      );
    });
    if (paths.length === 0) continue;
    const Text = `The node ${nodeName(node)} cannot be asked about ${shortList([...new Set(paths)])} (${why}). If it has data there, the release may start without that data.`;
    draft.ask(`paths/${node.id}`, Text);
  }
}

function homeChange(view: StoreView, path: string, node: NodeRow): Change<void> {
  if (volumeRow(view, path) !== undefined) throw stalePath(path);
  return {
    reason: reasonWith('host path placed', `${path} on ${nodeName(node)}`),
    reads: readVolume(view, path),
    claims: [],
    ops: [setHome(view, path, node, view.clusterMs)],
    result: undefined,
  };
}

/** @throws ShoalError `conflict` if a path would get another node than the accepted plan has named, or has lost its data */
export function checkAcceptedPaths(
  { HostPaths = [] }: StackPlan,
  accepted: readonly PlannedPath[] = [],
): void {
  for (const { Path, Node, State } of accepted) {
    const now = HostPaths.find((one) => one.Path === Path);
    if (now?.Node !== Node || (State === 'data' && now.State !== State)) throw stalePath(Path);
  }
}

function stalePath(path: string): ShoalError {
  return new ShoalError(
    'conflict',
    `host path ${path} or its node has changed since the plan was made: plan it again`,
  );
}
