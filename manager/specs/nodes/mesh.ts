import { Capability } from '../../../common/pure/cluster/capabilities.ts';
import { defaultDataPathPort } from '../../../common/pure/net/data-plane.ts';
import { MeshStage, newMeshState, type MeshState } from '../../../proto/gen/objects.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';

export function meshOf(view: StoreView): MeshState {
  return view.cluster()?.lifecycle.mesh ?? newMeshState();
}

export function dataPathPortOf(view: StoreView): number {
  return view.cluster()?.lifecycle.dataPathPort || defaultDataPathPort;
}

/** True while no node may send in clear. */
export function sendsEncrypted(view: StoreView): boolean {
  return meshOf(view).stage >= MeshStage.meshSending;
}

export function canEncrypt({ status }: NodeRow): boolean {
  return status.description?.capabilities.includes(Capability.encryption) === true;
}
