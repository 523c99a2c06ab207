import type { RequestContext } from '../../common/ports/api-call.ts';
import type { EncryptionStatus } from '../http/encryption.ts';

export type EncryptionWish = 'on' | 'off' | 'forced-off';

export interface EncryptionApi {
  status(context: RequestContext): Promise<EncryptionStatus>;
  /**
   * Starts the switch, which the leader carries out. Idempotent.
   * @throws ShoalError `failedPrecondition` with the nodes that block it; `levelTooLow`
   */
  turn(context: RequestContext, wish: EncryptionWish): Promise<EncryptionStatus>;
}
