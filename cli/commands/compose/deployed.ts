// The deployed services that a verb changes.
import { isSameRemote } from '../../../common/pure/stacks/git-remote.ts';
import type { ServiceSpec } from '../../../proto/http/docker-specs.ts';
import type { Sparse } from '../../../proto/http/sparse.ts';
import { loadName } from '../../compose/load/load.ts';
import type { ProjectDisk } from '../../compose/paths/disk.ts';
import { printable } from '../../render/text.ts';
import { CliError, type CommandContext } from '../context.ts';
import { apiPath, getService, printWarnings, retryEdit } from '../resources.ts';
import { findStack, type FoundStack, type ProjectArgs } from './find-stack.ts';

export interface ChangeArgs extends ProjectArgs {
  readonly disk: ProjectDisk;
  /** Empty for all services. */
  readonly services: readonly string[];
}

/** Like `findStack`. @throws CliError if only the folder names the stack, and another project has deployed it */
export async function findOwnStack(
  context: CommandContext,
  args: ProjectArgs & Pick<ChangeArgs, 'disk'> & { readonly remedy?: string },
  signal: AbortSignal,
): Promise<FoundStack> {
  const found = await findStack(context, args, signal);
  const known = found.stack?.Origin;
  const project = known && loadName(args.options, args.host).found;
  const own = project?.isNamedByFolder === true ? args.disk.origin(project.directory) : undefined;
  if (known === undefined || own === undefined) return found;
  const isSameRepository = !own.Remote || !known.Remote || isSameRemote(own.Remote, known.Remote);
  if (isSameRepository && own.Path === known.Path) return found;
  const origin = [known.Remote, known.Path].filter(Boolean).join(', folder ');
  throw new CliError(
    printable(
      `the stack ${found.name} was deployed from another project (${origin}); if you mean it, ${args.remedy ?? `pass -p ${found.name}`}`,
    ),
  );
}

/** Updates a service with the spec that `edit` returns, unless that is undefined. */
export async function editService(
  context: CommandContext,
  id: string,
  edit: (spec: Sparse<ServiceSpec>) => object | undefined,
  signal: AbortSignal,
): Promise<void> {
  await retryEdit(async () => {
    const current = await getService(context, id, signal);
    const body = edit(current?.Spec);
    if (body === undefined) return;
    const path = apiPath('services', id, 'update');
    const query = { version: String(current?.Version?.Index ?? 0) };
    printWarnings(context, await context.api.call({ method: 'POST', path, query, body }, signal));
  });
}
