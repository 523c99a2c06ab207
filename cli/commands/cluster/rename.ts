import { checkClusterName } from '../../../common/pure/cluster/cluster-name.ts';
import { printable } from '../../render/text.ts';
import { askIdentity, clusterText } from '../cluster-name.ts';
import { type CommandContext, decoded } from '../context.ts';
import { callRoute } from '../shoal-api.ts';

/** `cluster rename`. Asking all contexts afterwards also saves the new name in those that lead here. */
export async function runClusterRename(
  context: CommandContext,
  name: string,
  signal: AbortSignal,
): Promise<void> {
  decoded(() => checkClusterName(name));
  const before = await askIdentity(context, signal);
  if (before.Name !== name)
    await callRoute(context, 'POST /shoal/cluster/rename', { body: { Name: name } }, signal);
  const { target } = context.api;
  const old = target ? ` ${clusterText(target, before.Name)}` : '';
  context.out(`The cluster${old} is now named ${name}.\n`);
  if (![name, ''].includes(before.Name))
    context.err(`Change x-shoal.cluster in the projects that name ${printable(before.Name)}.\n`);
  for (const other of (await target?.survey(true, signal)) ?? [])
    if (other.name === name && other.id !== before.ID)
      context.err(
        `WARNING: the cluster of context "${printable(other.context)}" has that name too, so a project cannot tell them apart\n`,
      );
}
