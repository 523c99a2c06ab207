import type { RpcHandler } from '../../common/ports/rpc.ts';
import { newAssignment } from '../../proto/gen/dispatcher.ts';
import { newFetchImageResponse } from '../../proto/gen/images.ts';
import { newContainerSpec, newTaskSpec } from '../../proto/gen/specs.ts';
import { imageFetchesHandlers } from '../../proto/rpc/images.ts';
import type { Executor } from './contract.ts';

/** Serves the leader's requests to fetch an image, in the way in which a task fetches it. */
export function imageFetchCalls(executor: () => Pick<Executor, 'pull'>): readonly RpcHandler[] {
  return imageFetchesHandlers({
    fetchImage: async ({ image, registryAuth, pushedImage }, { signal }) => {
      const container = newContainerSpec({ image, registryAuth, pushedImage });
      const assignment = newAssignment({ spec: newTaskSpec({ container }) });
      await executor().pull(assignment, () => undefined, signal);
      return newFetchImageResponse();
    },
  });
}
