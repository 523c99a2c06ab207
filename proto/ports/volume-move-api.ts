import type { VolumeMove } from '../http/volume-moves.ts';
import type { RequestContext } from '../../common/ports/api-call.ts';

export interface MoveOrder {
  readonly name: string;
  readonly nodeRef: string;
  readonly overwrite: boolean;
  readonly isDryRun: boolean;
}

/** Moves of volumes between nodes. Errors are as `ClusterApi` describes them. */
export interface VolumeMoveApi {
  /** Stores the move, which the leader then carries out. If the same move is under way, it returns that one. */
  begin(context: RequestContext, order: MoveOrder): Promise<VolumeMove>;
  /** Ends the volume's move, and leaves the home where it is. */
  cancel(context: RequestContext, name: string): Promise<VolumeMove>;
}
