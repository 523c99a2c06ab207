import { ShoalError } from '../../../common/pure/errors.ts';
import { unlessCode } from '../../../common/run/failures.ts';
import type { ClusterApi } from '../../../proto/ports/cluster-api.ts';
import type { Call } from '../call.ts';

interface LogSubjects {
  /** The short names of the chosen services that exist, by their ids. */
  readonly services: ReadonlyMap<string, string>;
  readonly later: { readonly stack: string; readonly names: readonly string[] };
}

/**
 * Resolves the stack of a request for logs, and its comma-separated `services`: short or full names, or all if there are none.
 * @param readsKept accepts a removed stack or service of which a node keeps logs
 * @param acceptsSilence also accepts an unknown stack while a node that may keep its logs cannot be asked
 * @throws ShoalError `notFound`
 */
export async function logSubjects(
  api: ClusterApi,
  { context, params, request }: Call,
  readsKept: boolean,
  acceptsSilence = false,
): Promise<LogSubjects> {
  const stack = params['name'] ?? '';
  const names = (request.query.get('services') ?? '').split(',').filter(Boolean);
  const found = await unlessCode('notFound', api.stacks.get(context, stack));
  const all = found?.Services ?? [];
  const named = names.map(
    (name) => all.find(({ Name }) => Name === name) ?? all.find((one) => one.ServiceName === name),
  );
  const needsKept = readsKept && (all.length === 0 || named.includes(undefined));
  const { names: kept = [], silent = [] } = needsKept ? await api.keptLogNames(context, stack) : {};
  const notFound = (message: string): ShoalError =>
    new ShoalError('notFound', [message, ...silent].join('; '));
  if (all.length + kept.length === 0 && !(acceptsSilence && silent.length > 0))
    throw notFound(found ? `the stack ${stack} has no services` : `stack ${stack} not found`);
  const unknown = names.find(
    (name, index) => !named[index] && !kept.includes(name) && !kept.includes(`${stack}_${name}`),
  );
  if (unknown !== undefined) {
    const known = all.map(({ Name }) => Name).join(', ') || 'none';
    throw notFound(`the stack ${stack} has no service ${JSON.stringify(unknown)}; it has ${known}`);
  }
  const chosen = names.length === 0 ? all : named.filter((one) => one !== undefined);
  return { services: new Map(chosen.map(({ ID, Name }) => [ID, Name])), later: { stack, names } };
}
