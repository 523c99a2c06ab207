import type { RequestContext } from '../../common/ports/api-call.ts';
import type { StandbyChange } from '../http/standbys.ts';

export interface StandbyOrder {
  readonly verb: 'add' | 'grow' | 'remove' | 'promote' | 'verify';
  readonly names: readonly string[];
  /** 0 for the verbs without a size. */
  readonly sizeBytes: number;
  /** May be empty, as may `token`. */
  readonly nodeRef: string;
  readonly token: string;
  readonly isDryRun: boolean;
}

/** The standbys of volumes. Errors are as `ClusterApi` describes them. */
export interface StandbyApi {
  /** Stores the change, which the leader and the nodes then carry out. If the same one is under way, it returns that. */
  change(context: RequestContext, order: StandbyOrder): Promise<StandbyChange>;
}
