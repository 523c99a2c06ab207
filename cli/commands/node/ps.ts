import { CliError, type CommandContext } from '../context.ts';
import { askList, getNode, isNotFound, listServices, parseFilters } from '../resources.ts';
import { printTasks, type ServicePsFlags } from '../service/ps.ts';

/**
 * `node ps`: prints the tasks of nodes, or of this node when none is named.
 * Tasks of the nodes that exist are printed even if others do not; the exit code is 1 then.
 */
export async function runNodePs(
  context: CommandContext,
  { nodes, flags }: { readonly nodes: readonly string[]; readonly flags: ServicePsFlags },
  signal: AbortSignal,
): Promise<void> {
  const filters = parseFilters(flags.filter ?? []);
  const ids: string[] = [];
  const missing: string[] = [];
  for (const node of nodes.length > 0 ? nodes : ['self']) {
    try {
      ids.push((await getNode(context, node, signal))?.ID ?? '');
    } catch (error) {
      if (!isNotFound(error)) throw error;
      missing.push(`no such node: ${node}`);
    }
  }
  if (ids.length > 0) {
    const tasks = await askList(context, '/tasks', { ...filters, node: ids }, signal);
    const services = flags.json === true ? [] : await listServices(context, {}, signal);
    await printTasks(context, { tasks, services, flags }, signal);
  }
  if (missing.length > 0) throw new CliError(missing.join('\n'));
}
