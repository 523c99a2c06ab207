import { namedEnvFiles } from '../../compose/load/discover.ts';
import { loadName } from '../../compose/load/load.ts';
import type { ProjectArgs } from '../compose/find-stack.ts';
import { reachProjectCluster } from '../compose/project-cluster.ts';
import type { CommandContext } from '../context.ts';

/** Chooses the cluster for a verb of `shoal env`. An imported file goes before `.env`, so that the values for one cluster are not stored in another. */
export async function reachEnvCluster(
  context: CommandContext,
  { options: given, host, imported }: ProjectArgs & { readonly imported: string | undefined },
  signal: AbortSignal,
): Promise<void> {
  // A pattern of previews is no project name.
  const options = given.projectName?.includes('*') ? { ...given, projectName: undefined } : given;
  const usual = (): readonly string[] =>
    [`${loadName(options, host).found?.directory ?? host.directory}/.env`].filter((path) =>
      host.isFile(path),
    );
  const named = namedEnvFiles(options, host.variable);
  // Later files win.
  const withImported = (file: string): readonly string[] =>
    named.length > 0 ? [file, ...named] : [...usual(), file];
  const envFile = imported === undefined ? options.envFile : withImported(imported);
  await reachProjectCluster(context, { options: { ...options, envFile }, host }, signal);
}
