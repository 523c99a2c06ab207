// Decides from the nodes' answers where host paths without a home may be placed.
import { shellQuote } from '../../../../common/pure/text/shell-quote.ts';
import type { CopyDetails } from '../../../../proto/gen/volumes.ts';
import type { PlannedPath } from '../../../../proto/http/stacks.ts';
import { nodeName, nodeList } from '../../../specs/nodes/names.ts';
import type { NodeRow } from '../../../store/rows.ts';

export interface PathSurvey {
  /** By node id: the paths that the node has, or why it could not be asked. */
  readonly answers: ReadonlyMap<string, readonly CopyDetails[] | string>;
  /** What the plan that the user accepted has said. */
  readonly accepted: readonly PlannedPath[];
}

/** Every node has its own files there, and none is a service's data. */
const scratchPaths = ['/tmp', '/var/tmp'];

/** The host paths of services that must share a node. */
interface PathGroup {
  readonly paths: readonly string[];
  /** All nodes, the preferred ones first. */
  readonly nodes: readonly NodeRow[];
  /** True for a node that the services' constraints allow. */
  readonly suits: (node: NodeRow) => boolean;
  /** The node that has the services' other data. */
  readonly anchor: NodeRow | undefined;
}

export function surveyedCopy(
  { answers }: PathSurvey,
  node: NodeRow,
  path: string,
): CopyDetails | undefined {
  const answer = answers.get(node.id);
  return typeof answer === 'object' ? answer.find(({ copy }) => copy?.name === path) : undefined;
}

/** Undefined if the node has not answered. */
export function pathState(
  survey: PathSurvey,
  node: NodeRow,
  path: string,
): PlannedPath['State'] | undefined {
  if (typeof survey.answers.get(node.id) !== 'object') return undefined;
  const { copy, digest } = surveyedCopy(survey, node, path) ?? {};
  if (copy === undefined) return 'missing';
  return (digest?.hasFiles ?? !copy.empty) ? 'data' : 'empty';
}

export function nodesWithData(
  survey: PathSurvey,
  nodes: readonly NodeRow[],
  path: string,
): readonly NodeRow[] {
  return nodes.filter((node) => pathState(survey, node, path) === 'data');
}

/** Returns the nodes that have all of the group's data, the best first, or why there is none. */
export function nodesForPaths(survey: PathSurvey, group: PathGroup): readonly NodeRow[] | string {
  const { paths, nodes, suits, anchor } = group;
  const found = paths
    .filter((path) => !scratchPaths.includes(path))
    .map((path) => ({ path, holders: nodesWithData(survey, nodes, path) }))
    .filter(({ holders }) => holders.length > 0);
  const [doubt] = found.flatMap(
    ({ path, holders }) => doubtAbout(survey, path, holders, suits) ?? [],
  );
  if (doubt !== undefined) return doubt;
  const complete = (anchor ? [anchor] : nodes).filter((node) =>
    found.every(({ holders }) => holders.includes(node)),
  );
  if (complete.length > 0 || found.length === 0) return bestFirst(survey, paths, complete);
  const places = found.map(({ path, holders }) => `${path} on ${nodeList(holders)}`);
  if (anchor) places.push(`its other data on ${nodeName(anchor)}`);
  return splitText(places);
}

/** The error of a service whose data is in `places`, such as `/srv/a on n1`. */
export function splitText(places: readonly string[]): string {
  return `no node has all of its data (${places.join('; ')}): copy the paths to one node, and choose each copy with "shoal volume adopt PATH NODE"`;
}

function doubtAbout(
  survey: PathSurvey,
  path: string,
  holders: readonly NodeRow[],
  suits: PathGroup['suits'],
): string | undefined {
  const adopt = `"shoal volume adopt ${shellQuote(path)} NODE"`;
  const allowed = holders.filter(suits);
  if (allowed.length === 0)
    return `host path ${path} has its data on ${nodeList(holders)}, which the constraints exclude: change them, or copy or create the path on another node and run ${adopt}`;
  const hashes = new Set(allowed.map((node) => surveyedCopy(survey, node, path)?.digest?.hash));
  if (allowed.length === 1 || (hashes.size === 1 && !hashes.has(undefined))) return undefined;
  const what = hashes.has(undefined) ? 'data that could not be compared' : 'different data';
  return `host path ${path} has ${what} on ${nodeList(allowed)}: choose a node with ${adopt} or with a constraint`;
}

/**
 * Prefers the node of the accepted plan. Next comes one on which a container uses a path, because
 * only there does the task wait for that container, and then one on which someone has prepared it.
 */
function bestFirst(
  survey: PathSurvey,
  paths: readonly string[],
  nodes: readonly NodeRow[],
): readonly NodeRow[] {
  const rank = (node: NodeRow): number => {
    if (survey.accepted.some(({ Path, Node }) => paths.includes(Path) && Node === nodeName(node)))
      return paths.length + 2;
    if (typeof survey.answers.get(node.id) !== 'object') return -1;
    const copies = paths.flatMap((path) => surveyedCopy(survey, node, path)?.copy ?? []);
    return copies.some((copy) => copy.foreignContainer !== '') ? paths.length + 1 : copies.length;
  };
  return nodes.toSorted((left, right) => rank(right) - rank(left));
}
