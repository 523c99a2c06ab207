import { invalid } from '../../common/pure/errors.ts';
import type { JoinRequest } from '../../proto/gen/managers.ts';
import { meshOf, sendsEncrypted } from '../specs/nodes/mesh.ts';
import type { StoreView } from '../store/view.ts';

/** @throws ShoalError `invalidArgument` if the cluster encrypts all traffic and the joining node cannot */
export function requireCanEncrypt(view: StoreView, request: JoinRequest): void {
  if (request.canEncrypt || !(meshOf(view).wanted || sendsEncrypted(view))) return;
  throw invalid(
    `the swarm encrypts all traffic between its nodes, but this node cannot use WireGuard (${request.encryptionError}): fix that, then join again`,
  );
}
