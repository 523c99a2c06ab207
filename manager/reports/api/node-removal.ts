import type { Clock } from '../../../common/ports/clock.ts';
import type { RequestContext } from '../../../common/ports/api-call.ts';
import type { StreamOpener } from '../../../common/ports/streams.ts';
import { refused } from '../../../common/pure/errors.ts';
import { shortList } from '../../../common/pure/text/phrases.ts';
import { errorOf } from '../../../common/run/failures.ts';
import { Table } from '../../../proto/gen/objects.ts';
import type { NodeRemoval } from '../../../proto/http/node-removal.ts';
import type { RemovalApi } from '../../../proto/ports/removal-api.ts';
import type { SubmitParts } from '../../proposer/submit.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { isReporting } from '../../store/node-status.ts';
import { problemsOf } from '../explain/problems.ts';
import { occupancyOf } from '../explain/trial.ts';
import { demandOf } from '../../scheduler/place-group.ts';
import type { NodeRow, ServiceRow } from '../../store/rows.ts';
import { isLive, isTerminal, isUnplaced } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { holdersOfTree, treesInUse } from '../../volumes/rules/file-trees.ts';
import { fetchOn, obstacleOf, platformOf, platformText } from '../../images/pushed/image-copies.ts';
import { holdersOf } from '../../images/pushed/pushed-image.ts';
import { leavingVolumes } from '../../volumes/api/leaving-volumes.ts';
import { findNode, type ManagersSeen } from '../../controlapi/nodes/node.ts';

type RemovalParts = Pick<SubmitParts, 'proposer'> &
  Pick<ManagersSeen, 'isReachable'> & { readonly ca: { readonly clock: Clock } };

interface LoneImage {
  readonly tag: string;
  readonly imageId: string;
  /** The node that gets a copy. */
  readonly target: NodeRow | undefined;
}

/** Finds what only one node has or can do, before that node is removed. */
export class RemovalControl implements RemovalApi {
  readonly #parts: RemovalParts;
  readonly #streams: StreamOpener;

  constructor(parts: RemovalParts, streams: StreamOpener) {
    this.#parts = parts;
    this.#streams = streams;
  }

  async plan({ signal }: RequestContext, nodeRef: string): Promise<NodeRemoval> {
    const { proposer, isReachable } = this.#parts;
    await proposer.barrier(signal);
    const { view } = proposer;
    const node = findNode(view, nodeRef);
    const used = treesInUse(view);
    const trees = view
      .rows(Table.fileTrees)
      .filter(({ id }) => used.has(id))
      .map((tree) => holdersOfTree(view, tree))
      .filter((holders) => holders.some(({ id }) => id === node.id))
      .filter((holders) => !holders.some((one) => one.id !== node.id && isReachable(one)));
    return {
      Volumes: leavingVolumes(view, node),
      HasUnlistedVolumes: node.status.description?.volumes?.truncated !== false,
      Images: loneImages(view, node).map(({ tag, imageId, target }) => ({
        Tag: tag,
        ID: imageId,
        To: target === undefined ? '' : nodeName(target),
      })),
      Trees: trees.length,
      Stranded: strandedServices(view, node),
    };
  }

  async copyImages({ signal }: RequestContext, nodeRef: string): Promise<void> {
    const { proposer } = this.#parts;
    await proposer.barrier(signal);
    const failures: string[] = [];
    for (const { tag, imageId, target } of loneImages(
      proposer.view,
      findNode(proposer.view, nodeRef),
    )) {
      if (target === undefined) continue;
      const parts = { proposer, clock: this.#parts.ca.clock, streams: this.#streams };
      const fetching = fetchOn(parts, { nodeId: target.id, image: `${tag}@${imageId}` }, signal);
      const error = await errorOf(fetching, signal);
      if (error) failures.push(`${tag} to ${nodeName(target)} (${error.message})`);
    }
    if (failures.length > 0) throw refused(`cannot copy image ${shortList(failures)}`);
  }
}

function loneImages(view: StoreView, node: NodeRow): readonly LoneImage[] {
  const isFull = ({ status }: NodeRow): number =>
    Number(status.description?.diskNearlyFull === true);
  const able = (isReporting(node) ? view.nodes() : [])
    .filter((other) => other.id !== node.id && isReporting(other) && obstacleOf(other) === '')
    .toSorted((left, right) => isFull(left) - isFull(right));
  return view.rows(Table.pushedImages).flatMap(({ spec: { tag, versions } }) =>
    versions
      .filter(({ holders }) => holders.includes(node.id))
      .filter(({ imageId }) =>
        holdersOf(view, imageId).every(({ nodeId, down }) => down || nodeId === node.id),
      )
      .map(({ imageId, platform }) => ({
        tag,
        imageId,
        target: able.find((other) => platformOf(other) === platformText(platform)),
      })),
  );
}

function strandedServices(view: StoreView, node: NodeRow): NodeRemoval['Stranded'] {
  const others = view
    .nodes()
    .filter(({ id }) => id !== node.id)
    .map((other) => ({ node: other, ...occupancyOf(view, other) }));
  return [...new Set(view.tasksOfNode(node.id).map(({ serviceId }) => serviceId))]
    .flatMap((id) => view.service(id) ?? [])
    .filter((service) => needsAnotherNode(view, service, node))
    .flatMap(({ id, current: { spec } }) => {
      const demand = demandOf(view, id, spec);
      const refusals: string[] = [];
      for (const other of others) {
        const [problem] = problemsOf({ view, spec, demand, ...other });
        if (problem === undefined) return [];
        refusals.push(`${nodeName(other.node)}: ${problem.Verdict}`);
      }
      return [{ Name: spec.name, Reason: shortList(refusals.toSorted()) }];
    });
}

/** The tasks of a node that is down or drained have replacements already, which may lack a node. */
function needsAnotherNode(view: StoreView, { id, current }: ServiceRow, node: NodeRow): boolean {
  const tasks = view.tasksOfService(id).filter((task) => isLive(task) && !isTerminal(task));
  if (tasks.length === 0 || current.spec.mode?.mode?.kind === 'global')
    return tasks.every(({ nodeId }) => nodeId === node.id);
  return tasks.some((task) => task.nodeId === node.id || isUnplaced(task));
}
