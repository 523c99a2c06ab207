import { ShoalError } from '../../common/pure/errors.ts';
import { expendableOn } from '../stacks/checkpoints/rules/retention.ts';
import type { RpcHandler } from '../../common/ports/rpc.ts';
import { volumeHomesHandlers } from '../../proto/rpc/volumes.ts';
import { submitAnyway, type SubmitParts } from '../proposer/submit.ts';
import { activeOperation } from '../volumes/rules/changes.ts';
import { isDeclared, volumeRow } from '../volumes/rules/users.ts';
import { giveUpData } from '../volumes/rules/vanished.ts';
import type { VolumeRow } from '../store/tables/volumes.ts';
import type { StoreView } from '../store/view.ts';
import { reasonWith } from '../reports/timeline/reasons.ts';

/** The `VolumeHomes` RPC. A node can give up only the data of which it is the home. */
export function volumeHandlers(parts: SubmitParts): readonly RpcHandler[] {
  return volumeHomesHandlers({
    reportRemoval: async ({ name }, { peer: { nodeId }, signal }) => {
      const ownRow = (view: StoreView): VolumeRow | undefined => {
        const row = volumeRow(view, name);
        // Removing the engine's volume of a pair deletes no data.
        if (row?.home.standby !== undefined) return undefined;
        return row?.home.nodeId === nodeId && activeOperation(row) === undefined ? row : undefined;
      };
      await parts.proposer.barrier(signal);
      if (ownRow(parts.proposer.view) === undefined) return {};
      const context = { actor: { kind: 'node', nodeId }, traceId: '', signal } as const;
      return await submitAnyway(parts, context, (view) => {
        const row = ownRow(view);
        const change = row === undefined ? { reads: [], ops: [] } : giveUpData(view, row);
        return { ...change, reason: reasonWith('volume remove', name), claims: [], result: {} };
      });
    },
    declaredVolumes: async ({ names }, { signal }) => {
      await parts.proposer.barrier(signal);
      return { names: names.filter((name) => isDeclared(parts.proposer.view, name)) };
    },
    spareCheckpoints: async ({ giveUp }, { peer: { nodeId }, signal }) => {
      await parts.proposer.barrier(signal);
      const ids = [...expendableOn(parts.proposer.view, nodeId).keys()];
      if (!ids.includes(giveUp)) return { ids };
      const context = { actor: { kind: 'node', nodeId }, traceId: '', signal } as const;
      return await submitAnyway(parts, context, (view) => {
        const draft = expendableOn(view, nodeId).get(giveUp)?.();
        if (!draft) throw new ShoalError('failedPrecondition', 'the checkpoint is in use or gone');
        return { ...draft, result: { ids } };
      });
    },
  });
}
