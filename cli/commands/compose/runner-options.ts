// How the verbs of a project reach its cluster. Each loads the Compose loader only when it runs.
import type { ComposeOptions } from '../../compose/load/discover.ts';
import type { ComposeHost } from '../../compose/load/sources.ts';
import type { RunBody } from '../../verbs.ts';
import type { CommandContext } from '../context.ts';
import type { DeployArgs } from '../stacks/deploy.ts';

/** Runs a command of the project that `options` choose, on that project's cluster. */
export async function runOnProject(
  run: RunBody,
  options: ComposeOptions,
  body: (context: CommandContext, host: ComposeHost, signal: AbortSignal) => Promise<unknown>,
): Promise<void> {
  const host = (await import('./platform/compose-host.ts')).composeHost();
  const { reachProjectCluster } = await import('./project-cluster.ts');
  await run(async (context, signal) => {
    await reachProjectCluster(context, { options, host }, signal);
    await body(context, host, signal);
  });
}

/** For verbs that need no project, but in the folder of one mean its cluster. */
export function inProjectFolder(run: RunBody, effect: 'reads' | 'changes'): RunBody {
  return async (body) => {
    const host = (await import('./platform/compose-host.ts')).folderHost();
    if (host === undefined) return await run(body);
    const { reachFolderCluster } = await import('./project-cluster.ts');
    await run(async (context, signal) => {
      await reachFolderCluster(context, { host, isChange: effect === 'changes' }, signal);
      await body(context, signal);
    });
  };
}

/** Loads what a verb needs of this machine to build and upload a project. */
export async function loadDeployPorts(): Promise<Pick<DeployArgs, 'disk' | 'archives' | 'docker'>> {
  const { projectDisk } = await import('../stacks/platform/project-disk.ts');
  const { archiveHost } = await import('../volumes/platform/archive-host.ts');
  const { dockerHost } = await import('../../platform/docker-host.ts');
  return { disk: projectDisk, archives: archiveHost, docker: dockerHost() };
}
