import { formatRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import { newStandbyCheck, type StandbyCheck } from '../../../proto/gen/objects.ts';
import type {
  StandbyCheckInfo,
  VolumeCopyInfo,
  VolumeStandbyInfo,
} from '../../../proto/http/volumes.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { pairFigures, type LeftCopy } from '../rules/figures.ts';
import { standbyName } from '../rules/pairs.ts';
import { shownStandbyState } from '../rules/state.ts';
import { isDown } from '../../store/node-status.ts';

export function standbyView(view: StoreView, row: VolumeRow): VolumeStandbyInfo | undefined {
  const pair = row.home.standby;
  const found = shownStandbyState(view, row);
  if (pair === undefined || found === undefined) return undefined;
  const { usedPercent, resyncPercent, holdsWrites } = pairFigures(view, row);
  return {
    NodeID: pair.nodeId,
    Node: standbyName(view, row),
    State: found.state,
    Size: pair.sizeBytes,
    UsedPercent: usedPercent,
    ResyncPercent: resyncPercent,
    HoldsWrites: holdsWrites || undefined,
    FailedOverAt: pair.failedOverAtMs > 0 ? formatRfc3339(pair.failedOverAtMs) : undefined,
    Check: checkView(pair.check),
    Reason: found.reason || undefined,
  };
}

function checkView(check: StandbyCheck = newStandbyCheck({})): StandbyCheckInfo {
  const { isTrusted, isDifferent, isRunning, verifiedAtMs, comparedBytes, error } = check;
  const doubt = isDifferent ? 'different' : 'unverified';
  return {
    State: isTrusted ? 'trusted' : doubt,
    VerifiedAt: verifiedAtMs > 0 ? formatRfc3339(verifiedAtMs) : undefined,
    ComparedBytes: isRunning ? comparedBytes : undefined,
    Error: error || undefined,
  };
}

export function leftCopyView({ node, copy, standing }: LeftCopy): VolumeCopyInfo {
  return {
    NodeID: node.id,
    Node: nodeName(node),
    State: standing,
    Unreachable: isDown(node) ? 'it is down' : undefined,
    Kept: { ID: copy.copyId, Path: copy.path, Image: copy.isImage },
    Empty: false,
    Size: copy.sizeBytes || undefined,
  };
}
