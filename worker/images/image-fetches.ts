import type { RpcHandler } from '../../common/ports/rpc.ts';
import { newAssignment } from '../../proto/gen/dispatcher.ts';
import { newFetchImageResponse, newFetchProgress } from '../../proto/gen/images.ts';
import { newContainerSpec, newTaskSpec } from '../../proto/gen/specs.ts';
import { imageFetchesHandlers } from '../../proto/rpc/images.ts';
import type { DockerExecutor } from '../executor/docker/docker-executor.ts';

/** Serves the leader's requests to fetch an image, in the way in which a task fetches it. */
export function imageFetchCalls(
  executor: () => Pick<DockerExecutor, 'pull' | 'imagePaths' | 'prepareFiles'>,
): readonly RpcHandler[] {
  const running = new Set<{ readonly image: string; text: string }>();
  return imageFetchesHandlers({
    readProgress: ({ image }) => {
      const text = running.values().find((one) => one.image === image)?.text ?? '';
      return Promise.resolve(newFetchProgress({ text }));
    },
    prepareFiles: async (request, { signal }) => {
      const fetch = { image: request.serviceId, text: '' };
      const progress = (text: string): void => void (fetch.text = text);
      running.add(fetch);
      await executor()
        .prepareFiles(request, progress, signal)
        .finally(() => running.delete(fetch));
      return newFetchProgress();
    },
    fetchImage: async ({ image, registryAuth, pushedImage, keepsCopy }, { signal }) => {
      const container = newContainerSpec({ image, registryAuth, pushedImage });
      const assignment = newAssignment({ spec: newTaskSpec({ container }) });
      const fetch = { image, text: '' };
      running.add(fetch);
      try {
        if (!keepsCopy)
          await executor().pull(assignment, (text) => void (fetch.text = text), signal);
      } finally {
        running.delete(fetch);
      }
      const { paths, pgdata, database } = await executor().imagePaths(assignment, signal);
      return newFetchImageResponse({ volumePaths: paths, pgdata, database, isInspected: true });
    },
  });
}
