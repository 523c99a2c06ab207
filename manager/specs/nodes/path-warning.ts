import { addressRealm } from '../../../common/pure/net/path-diagnosis.ts';
import { shortList } from '../../../common/pure/text/phrases.ts';
import type { NodeRow, ServiceRow } from '../../store/rows.ts';
import { isLive, isPlaced } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import {
  addressOf,
  brokenPaths,
  isClosed,
  isPublished,
  needsPaths,
  overlaysOf,
  sparePaths,
  untestedNodes,
  type BrokenPath,
} from './paths.ts';

/** Says that other nodes cannot reach some tasks of the service; undefined if they can. */
export function pathWarning(view: StoreView, service: ServiceRow | undefined): string | undefined {
  if (service === undefined || !needsPaths(view, service.current.spec)) return undefined;
  const homes = nodesOf(view, service);
  const all = brokenPaths(view);
  const spare = sparePaths(view, all);
  const paths = [
    ...all.filter((path) => !spare.has(path) && homes.has(path.node.id)),
    ...strandingPaths(view, service, [...spare]),
  ];
  const sentence = (nodes: readonly NodeRow[], what: string): string =>
    `${service.current.spec.name} runs on ${nodeList(nodes)}, ${what}: see "shoal status"`;
  if (paths.length === 0) {
    const untested = untestedNodes(view).filter(({ id }) => homes.has(id));
    return untested.length > 0 ? sentence(untested, 'to which no path is proven yet') : undefined;
  }
  const isCut = paths.some(isClosed);
  const worst = isCut ? paths.filter(isClosed) : paths;
  const peers = nodeList(worst.map(({ peer }) => peer));
  return sentence(
    worst.map(({ node }) => node),
    `which ${peers} cannot reach${isCut ? '' : ' with large packets'}`,
  );
}

/** The paths whose `peer` runs a task on one of the service's networks or may get its visitors, and reaches none of the service's tasks. */
export function strandingPaths(
  view: StoreView,
  service: ServiceRow,
  paths: readonly BrokenPath[],
): readonly BrokenPath[] {
  if (paths.length === 0) return [];
  const homes = nodesOf(view, service);
  const networks = new Set(overlaysOf(view, service.current.spec));
  const isClient = ({ id }: NodeRow): boolean =>
    view
      .tasksOfNode(id)
      .filter(isLive)
      .some(({ revision }) => overlaysOf(view, revision.spec).some((one) => networks.has(one)));
  const isEntry = (node: NodeRow): boolean =>
    isPublished(service.current.spec) && addressRealm(addressOf(node)) === 'public';
  const toHomes = paths
    .flatMap((path) => [path, { ...path, node: path.peer, peer: path.node }])
    .filter(({ node }) => homes.has(node.id));
  return [...Map.groupBy(toHomes, ({ peer }) => peer)].flatMap(([peer, cut]) =>
    cut.length === homes.size && (isEntry(peer) || isClient(peer)) ? cut : [],
  );
}

export function nodeList(nodes: readonly NodeRow[]): string {
  const names = nodes.map(({ id, status }) => status.description?.hostname || id);
  return shortList([...new Set(names)].toSorted());
}

function nodesOf(view: StoreView, { id }: ServiceRow): ReadonlySet<string> {
  const tasks = view.tasksOfService(id).filter((task) => isLive(task) && isPlaced(task));
  return new Set(tasks.map(({ nodeId }) => nodeId));
}
