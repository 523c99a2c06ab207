import { limits } from '../../../../common/pure/limits.ts';
import { PartAction, type Release } from '../../../../proto/gen/objects.ts';
import { nodeName } from '../../../specs/nodes/names.ts';
import { adoptionOf } from '../../../volumes/rules/adoption.ts';
import { readVolume, setHome } from '../../../volumes/rules/changes.ts';
import { isHostPath } from '../../../volumes/rules/policy.ts';
import { volumeRow } from '../../../volumes/rules/users.ts';
import type { Draft } from '../../../store/decider.ts';
import type { StoreView } from '../../../store/view.ts';
import { reasonWith } from '../../../reports/timeline/reasons.ts';
import { isMember, partsOf, serviceOfPart } from '../../rules/stack.ts';
import { trySchedule } from './trial.ts';
import { groupNodeOf } from '../../../volumes/rules/groups/group-node.ts';
import { asId } from '../../../../common/pure/ids.ts';
import { sizesIn } from '../../../standby/rules/wanted.ts';

/**
 * Gives the new volumes that several services share one home, before the release writes its first
 * spec. The scheduler sees one task at a time: it could put two volumes on two nodes although a
 * later service mounts both, or choose a node on which that service does not fit. A host path whose
 * node is known gets its home here too, because no node reports it. So does a volume that is to get
 * a standby, whose home the plan has named.
 */
export function nextSharedHomes(
  view: StoreView,
  release: Release,
  nowMs: number,
): Draft | undefined {
  const parts = partsOf(view, release).filter(isMember);
  if (parts.some(({ step }) => step !== undefined)) return undefined;
  const services = parts.flatMap(({ spec: { name, serviceId: id, service: spec, action } }) => {
    const isChanged = action !== PartAction.partUnchanged;
    const groupNodeId = isChanged
      ? spec?.group?.nodeId
      : groupNodeOf(view, view.service(asId(id)))?.id;
    return spec ? { name, id, spec, isChanged, groupNodeId: groupNodeId || undefined } : [];
  });
  const changed = partsOf(view, release).filter(({ before }) => before !== undefined);
  const replacedIds = new Set(changed.flatMap((part) => serviceOfPart(view, part)?.id ?? []));
  const labelled = sizesIn(services.map(({ spec }) => spec));
  for (const { sharesNodeWith, volumes, home, node } of trySchedule(
    view,
    services,
    replacedIds,
  ).values()) {
    const isKnownPath = node !== undefined && volumes.some(isHostPath);
    const isPlanned = isKnownPath || volumes.some((name) => labelled.has(name));
    if (home === undefined || (sharesNodeWith.length === 0 && !isPlanned)) continue;
    const homeless = volumes.filter((name) => volumeRow(view, name) === undefined);
    const kinds = homeless.map((name) => adoptionOf(view, name).kind);
    // A volume that has data somewhere is left to adoption, and so is a group whose node a person must choose.
    const fresh = homeless
      .filter((_, index) => kinds[index] === 'new')
      .slice(0, limits.deciderChunkOps);
    if (fresh.length === 0 || kinds.includes('choose')) continue;
    return {
      reason: reasonWith('shared volumes placed', `${fresh.join(', ')} on ${nodeName(home)}`),
      reads: fresh.flatMap((name) => readVolume(view, name)),
      claims: [],
      ops: fresh.map((name) => setHome(view, name, home, nowMs)),
    };
  }
  return undefined;
}
