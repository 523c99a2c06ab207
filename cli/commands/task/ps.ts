import type { CommandContext } from '../context.ts';
import { askList, listServices, parseFilters, resolveSelf } from '../resources.ts';
import { printTasks, type ServicePsFlags } from '../service/ps.ts';

/** `ps`: prints the tasks of all services, including their history. */
export async function runPs(
  context: CommandContext,
  flags: ServicePsFlags,
  signal: AbortSignal,
): Promise<void> {
  const filters = await resolveSelf(context, parseFilters(flags.filter ?? []), signal);
  const tasks = await askList(context, '/tasks', filters, signal);
  const services = flags.json === true ? [] : await listServices(context, {}, signal);
  await printTasks(context, { tasks, services, flags }, signal);
}
