import type { RpcChannel } from '../../../common/ports/rpc.ts';
import { asId } from '../../../common/pure/ids.ts';
import { MemoryRpcServer } from '../../../common/run/rpc/memory-channel.ts';
import { attachmentHandlers } from '../../../manager/rpc/attachment-handlers.ts';
import { createOp } from '../../../manager/store/ops.ts';
import { newestLevel } from '../../../manager/store/levels.ts';
import { newCluster, newClusterLifecycle, newNetwork } from '../../../proto/gen/objects.ts';
import { newNetworkAllocation } from '../../../proto/gen/objects.ts';
import { newNetworkSpec } from '../../../proto/gen/specs.ts';
import { StoreProposer } from './store-proposer.ts';
import { VirtualClock } from '../fakes/virtual-clock.ts';

/** A manager's `Attachments` RPCs over a store with the nodes `n1` and `n2`, and the networks `front`, `tiny`, `closed` and `vlan`. */
export class AttachmentRig {
  readonly clock = new VirtualClock();
  readonly proposer = new StoreProposer();
  readonly #server: MemoryRpcServer;
  #ids = 0;

  constructor() {
    const { fixture, newSetId } = this.proposer;
    const cluster = newCluster({
      id: 'c1',
      lifecycle: newClusterLifecycle({ level: newestLevel }),
    });
    fixture.change({ ops: [createOp({ kind: 'cluster', value: cluster })] });
    fixture.node('n1');
    fixture.node('n2');
    this.#addNetwork('front', '10.8.0.0/22', true);
    this.#addNetwork('tiny', '10.9.0.0/30', true);
    this.#addNetwork('closed', '10.7.0.0/24', false);
    const spec = newNetworkSpec({ name: 'vlan', attachable: true, driver: 'macvlan' });
    fixture.change({
      ops: [createOp({ kind: 'network', value: newNetwork({ id: 'id-vlan', spec }) })],
    });
    const handlers = attachmentHandlers({
      proposer: this.proposer,
      newSetId,
      newAttachmentId: () => `a${String((this.#ids += 1))}`,
    });
    this.#server = new MemoryRpcServer(handlers, this.clock);
  }

  channel(nodeId: string): RpcChannel {
    return this.#server.channel({ nodeId: asId(nodeId), clusterId: asId('c1'), role: 'worker' });
  }

  /** Number of claimed addresses in the network. */
  claimed(network: string): number {
    return this.proposer.view.claimCount(`address/id-${network}`);
  }

  #addNetwork(name: string, subnet: string, attachable: boolean): void {
    const value = newNetwork({
      id: `id-${name}`,
      spec: newNetworkSpec({ name, attachable, driver: 'overlay' }),
      network: newNetworkAllocation({ subnet, gateway: subnet.replace(/0\/\d+$/, '1') }),
    });
    this.proposer.fixture.change({ ops: [createOp({ kind: 'network', value })] });
  }
}
