// A request with only a part of a project names the nodes on which the whole project would put its new data.
import { asId } from '../../../common/pure/ids.ts';
import type { PlannedPath } from '../../../proto/http/stacks.ts';
import type { Project } from '../../../proto/ports/stack-api.ts';
import type { Change } from '../../proposer/submit.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import type { StoreView } from '../../store/view.ts';
import { adoptionOf } from '../../volumes/rules/adoption.ts';
import { readVolume, setHome } from '../../volumes/rules/changes.ts';
import { localMountsOf } from '../../volumes/rules/mounts.ts';
import { isHostPath } from '../../volumes/rules/policy.ts';
import { slotsUsing, volumeRow } from '../../volumes/rules/users.ts';
import type { PlanDraft } from './draft.ts';
import { isDown } from '../../store/node-status.ts';

/** Gives the request's volumes their preferred home, unless they have a home, data or a user. */
export function planPreferredHomes(draft: PlanDraft, { services, preferredNodes }: Project): void {
  const mounted = new Set(
    services.flatMap(({ spec }) => localMountsOf(spec).map(({ name }) => name)),
  );
  for (const [name, nodeId] of preferredNodes) {
    const node = draft.view.node(asId<'node'>(nodeId));
    if (node === undefined || isDown(node) || !mounted.has(name) || !isNew(draft.view, name))
      continue;
    const place = (view: StoreView): Change<void> => ({
      reason: reasonWith('shared volumes placed', `${name} on ${nodeName(node)}`),
      reads: readVolume(view, name),
      claims: [],
      ops: isNew(view, name) ? [setHome(view, name, node, view.clusterMs)] : [],
      result: undefined,
    });
    draft.apply(place(draft.view));
    draft.creations.push(place);
  }
}

/** Only the nodes know whether a host path has data, so its preference just ranks their answers. */
export function preferredPaths(
  view: StoreView,
  { preferredNodes }: Project,
): readonly PlannedPath[] {
  return [...preferredNodes].flatMap(([Path, nodeId]) => {
    const node = view.node(asId<'node'>(nodeId));
    return node && isHostPath(Path) ? { Path, Node: nodeName(node), State: 'missing' } : [];
  });
}

function isNew(view: StoreView, name: string): boolean {
  if (isHostPath(name) || volumeRow(view, name) !== undefined) return false;
  return adoptionOf(view, name).kind === 'new' && slotsUsing(view, name).length === 0;
}
