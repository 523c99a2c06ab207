import type { DockerLists } from '../../proto/http/docker-responses.ts';
import type { RouteKey } from '../../proto/http/shoal-routes.ts';
import { CliError, type CommandContext, DaemonError } from './context.ts';
import { apiPath } from './resources.ts';

type ParentOf<Key> = Key extends `DELETE ${infer Path}${'/:id' | '/**:name'}` ? Path : never;
export type RemovalPath = keyof DockerLists | ParentOf<RouteKey>;

interface Removal {
  readonly path: RemovalPath;
  readonly refs: readonly string[];
  readonly query?: Readonly<Record<string, string>>;
}

/** `rm`: removes objects and prints each removed name. It continues after a refusal, and then exits with code 1. */
export async function runRemove(
  context: CommandContext,
  { path, refs, query = {} }: Removal,
  signal: AbortSignal,
): Promise<void> {
  const refusals: string[] = [];
  for (const ref of refs) {
    try {
      await context.api.call({ method: 'DELETE', path: path + apiPath(ref), query }, signal);
      context.out(`${ref}\n`);
    } catch (error) {
      if (!(error instanceof DaemonError)) throw error;
      refusals.push(error.message);
    }
  }
  if (refusals.length > 0) throw new CliError(refusals.join('\n'));
}
