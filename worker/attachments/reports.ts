import type { EngineApi } from '../../common/ports/engine-api.ts';
import type { RpcHandler } from '../../common/ports/rpc.ts';
import { attachmentReportsHandlers } from '../../proto/rpc/attachments.ts';

/** Tells a manager that is about to remove a network which of its addresses this node's containers use. */
export function attachmentReports(engine: EngineApi): readonly RpcHandler[] {
  return attachmentReportsHandlers({
    reportAddresses: async ({ addresses }, { signal }) => {
      const used: string[] = [];
      for (const { Id, FixedAddresses } of await engine.listContainers({}, signal)) {
        const own = Object.values(FixedAddresses).filter((one) => addresses.includes(one));
        if (own.length === 0) continue;
        // Unlike the list, an inspection waits for a start that is in progress.
        const { State } = await engine.inspectContainer(Id, signal);
        if (['running', 'paused', 'restarting'].includes(State.Status)) used.push(...own);
      }
      return { addresses: used };
    },
  });
}
