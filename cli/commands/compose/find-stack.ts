import type { Stack } from '../../../proto/http/stacks.ts';
import type { ComposeOptions } from '../../compose/load/discover.ts';
import { loadCompose, loadName } from '../../compose/load/load.ts';
import type { ComposeHost } from '../../compose/load/sources.ts';
import { printable } from '../../render/text.ts';
import { CliError, type CommandContext } from '../context.ts';
import { unlessNotFound } from '../resources.ts';
import { callRoute } from '../shoal-api.ts';

/** What tells a verb of `compose` its project: the flags before the verb, and the working directory. */
export interface ProjectArgs {
  readonly options: ComposeOptions;
  readonly host: ComposeHost;
}

export interface FoundStack {
  readonly name: string;
  /** Undefined if the cluster has no stack of this name. */
  readonly stack: Stack | undefined;
}

export type StackService = Stack['Services'][number];

/** Finds the project's stack. With `-p` or `COMPOSE_PROJECT_NAME`, no Compose file is needed. */
export async function findStack(
  context: CommandContext,
  { options, host }: ProjectArgs,
  signal: AbortSignal,
): Promise<FoundStack> {
  const name =
    options.projectName || host.variable('COMPOSE_PROJECT_NAME') || nameIn(options, host);
  return { name, stack: await getStack(context, name, signal) };
}

function nameIn(options: ComposeOptions, host: ComposeHost): string {
  const { found, errors } = loadName(options, host);
  if (found === undefined) throw new CliError(errors.map((error) => printable(error)).join('\n'));
  return found.name;
}

/** Returns undefined if the cluster has no stack of this name. */
export async function getStack(
  context: CommandContext,
  name: string,
  signal: AbortSignal,
): Promise<Stack | undefined> {
  return await unlessNotFound(callRoute(context, 'GET /shoal/stacks/:name', { name }, signal));
}

/**
 * Maps a service's name in the Compose file to the deployed service.
 * @throws CliError if the stack has no such service
 */
export function serviceOf({ name, stack }: FoundStack, short: string): StackService {
  const services = stack?.Services ?? [];
  const service = services.find(({ Name }) => Name === short);
  if (service !== undefined) return service;
  const known =
    services.length === 0
      ? `the stack ${name} is not deployed; "shoal compose up -d" deploys it`
      : `the stack ${name} has ${services.map(({ Name }) => Name).join(', ')}`;
  throw new CliError(printable(`no such service: ${short}: ${known}`));
}

/**
 * The named services, or all. As under Compose, one that only the project's files have is left out.
 * @throws CliError if they lack it too
 */
export function deployedOf(
  found: FoundStack,
  { options, host, services }: ProjectArgs & { readonly services: readonly string[] },
): readonly StackService[] {
  const all = found.stack?.Services ?? [];
  if (services.length === 0) return all;
  const isDeclared = (name: string): boolean =>
    Object.hasOwn(loadCompose({ ...options, services }, host).project?.model.services ?? {}, name);
  return services.flatMap(
    (name) =>
      all.find(({ Name }) => Name === name) ?? (isDeclared(name) ? [] : serviceOf(found, name)),
  );
}
