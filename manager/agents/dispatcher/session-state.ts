import { certificateValidityMs } from '../../../common/pure/cluster/certificate-policy.ts';
import { newCertificatePolicy, newManagerAddress } from '../../../proto/gen/dispatcher.ts';
import type { SessionMessage } from '../../../proto/gen/dispatcher.ts';
import { newNode } from '../../../proto/gen/objects.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';

/** The stored state that a session message carries: the node's row, the address book and the certificate policy. */
export function sessionState(
  view: StoreView,
  { id, createdAtMs, spec, status, lifecycle }: NodeRow,
): Pick<SessionMessage, 'node' | 'managers' | 'certificatePolicy'> {
  const cluster = view.cluster();
  const managers = view.nodes().filter((node) => node.lifecycle.managerAddress !== '');
  return {
    node: newNode({ id, createdAtMs, spec, status, lifecycle }),
    managers: managers.map((node) =>
      newManagerAddress({
        nodeId: node.id,
        address: node.lifecycle.managerAddress,
        raftId: node.lifecycle.raftId,
      }),
    ),
    certificatePolicy:
      cluster &&
      newCertificatePolicy({
        rootsPem: cluster.lifecycle.trustRootPem + cluster.lifecycle.nextRootPem,
        validityMs: certificateValidityMs(cluster.spec),
      }),
  };
}
