import { endedStates } from '../../render/views.ts';
import type { CommandContext } from '../context.ts';
import { askList, listServices, parseFilters, resolveSelf } from '../resources.ts';
import { printTasks, type ServicePsFlags } from '../service/ps.ts';

export interface PsFlags extends ServicePsFlags {
  readonly all?: boolean;
}

/** `ps`: prints the tasks of all services. A filter by desired state also asks for their history. */
export async function runPs(
  context: CommandContext,
  flags: PsFlags,
  signal: AbortSignal,
): Promise<void> {
  const filters = await resolveSelf(context, parseFilters(flags.filter ?? []), signal);
  const hasHistory = flags.all === true || flags.json === true || 'desired-state' in filters;
  const all = await askList(context, '/tasks', filters, signal);
  const tasks = all.filter((task) => hasHistory || !endedStates.has(task?.Status?.State ?? ''));
  const services = flags.json === true ? [] : await listServices(context, {}, signal);
  await printTasks(context, { tasks, services, flags }, signal);
}
