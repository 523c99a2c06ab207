// Reads the conditions of services, which a daemon before 0.4.0 does not serve.
import type { ServiceCondition } from '../../proto/http/conditions.ts';
import { isJob } from '../render/views.ts';
import { type CommandContext, DaemonError } from './context.ts';
import { listServices } from './resources.ts';
import { callRoute } from './shoal-api.ts';

export type ReplicaCounts = Pick<ServiceCondition, 'ID' | 'Name' | 'Wanted' | 'Working'>;

/** Undefined if the daemon lacks the route, or the service is gone. */
export async function askConditions(
  context: CommandContext,
  query: { readonly service?: string },
  signal: AbortSignal,
): Promise<readonly ServiceCondition[] | undefined> {
  try {
    return await callRoute(context, 'GET /shoal/conditions', { query }, signal);
  } catch (error) {
    // The remote API may refuse a route that it does not know.
    if (error instanceof DaemonError && [403, 404].includes(error.status)) return undefined;
    throw error;
  }
}

/** For an older daemon, these are the counts of `service ls`. */
export async function askReplicaCounts(
  context: CommandContext,
  signal: AbortSignal,
): Promise<readonly ReplicaCounts[]> {
  const conditions = await askConditions(context, {}, signal);
  if (conditions !== undefined) return conditions;
  return (await listServices(context, {}, signal))
    .filter((service) => !isJob(service))
    .map(({ id, name, status }) => ({
      ID: id,
      Name: name,
      Wanted: status?.desired ?? 0,
      Working: status?.running ?? 0,
    }));
}
