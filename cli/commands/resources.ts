import type { Network, Node, Service } from '../../proto/http/docker-objects.ts';
import type { Accepted, DockerLists, DockerResponses } from '../../proto/http/docker-responses.ts';
import type { Sparse } from '../../proto/http/sparse.ts';
import {
  type InfoView,
  type NodeView,
  readInfo,
  readNode,
  readService,
  readTask,
  type ServiceView,
  type TaskView,
} from '../render/views.ts';
import {
  CliError,
  type CommandContext,
  DaemonError,
  isRefusal,
  usageError,
  type DaemonApi,
  onOwnNode,
} from './context.ts';

/** The accepted values of each filter key, from `--filter key=value`. */
export type Filters = Readonly<Record<string, readonly string[]>>;

/**
 * Joins and escapes path segments, so that a name such as `../nodes` cannot reach another API
 * route.
 */
export function apiPath(...parts: readonly string[]): string {
  return parts.map((part) => `/${escapePart(part)}`).join('');
}

function escapePart(part: string): string {
  if (part === '' || part === '.' || part === '..') throw usageError(`"${part}" is not a name`);
  return encodeURIComponent(part);
}

/** Parses the `key=value` arguments of `--filter`. */
export function parseFilters(words: readonly string[]): Filters {
  const filters: Record<string, string[]> = Object.create(null) as Record<string, string[]>;
  for (const word of words) {
    const equals = word.indexOf('=');
    if (equals < 1) throw usageError(`--filter "${word}" is not key=value`);
    (filters[word.slice(0, equals)] ??= []).push(word.slice(equals + 1));
  }
  return filters;
}

/** Encodes filters as the API's `filters` query parameter. Empty when there are none. */
export function filterQuery(filters: Filters): Readonly<Record<string, string>> {
  const entries = Object.entries(filters);
  if (entries.length === 0) return {};
  const encoded = entries.map(([key, values]) => [
    key,
    Object.fromEntries(values.map((value) => [value, true])),
  ]);
  return { filters: JSON.stringify(Object.fromEntries(encoded)) };
}

/** Fetches a path of the Docker API that takes no parameters. */
export async function getDocker<Path extends keyof DockerResponses>(
  api: DaemonApi,
  path: Path,
  signal: AbortSignal,
): Promise<Sparse<DockerResponses[Path]>> {
  return (await api.call({ method: 'GET', path }, signal)) as Sparse<DockerResponses[Path]>;
}

/** Fetches one object of a list, by id, name or unique id prefix. @throws DaemonError with status 404 if there is none. */
export async function getObject<Path extends keyof DockerLists>(
  api: DaemonApi,
  list: Path,
  ref: string,
  signal: AbortSignal,
): Promise<Sparse<DockerLists[Path]>> {
  const path = list + apiPath(ref);
  return (await api.call({ method: 'GET', path }, signal)) as Sparse<DockerLists[Path]>;
}

/** Fetches `/info`, which describes the daemon's node and its swarm. */
export async function getInfo(context: CommandContext, signal: AbortSignal): Promise<InfoView> {
  return readInfo(await getDocker(context.api, '/info', signal));
}

/** Fetches a list of objects as raw JSON. Services include their task counts. */
export async function askList<Path extends keyof DockerLists>(
  context: CommandContext,
  path: Path,
  filters: Filters,
  signal: AbortSignal,
): Promise<readonly Sparse<DockerLists[Path]>[]> {
  const status = path === '/services' ? { status: 'true' } : {};
  const query = { ...status, ...filterQuery(filters) };
  const answer = await context.api.call({ method: 'GET', path, query }, signal);
  if (Array.isArray(answer)) return answer as readonly Sparse<DockerLists[Path]>[];
  throw new CliError('the daemon answered something else than a list');
}

/** Fetches all nodes. */
export async function listNodes(
  context: CommandContext,
  signal: AbortSignal,
): Promise<readonly NodeView[]> {
  return (await askList(context, '/nodes', {}, signal)).map(readNode);
}

/** Fetches the matching services with their task counts. */
export async function listServices(
  context: CommandContext,
  filters: Filters,
  signal: AbortSignal,
): Promise<readonly ServiceView[]> {
  return (await askList(context, '/services', filters, signal)).map(readService);
}

/** Fetches the matching tasks. */
export async function listTasks(
  context: CommandContext,
  filters: Filters,
  signal: AbortSignal,
): Promise<readonly TaskView[]> {
  return (await askList(context, '/tasks', filters, signal)).map(readTask);
}

/** Indentation of printed JSON, the same as in the Docker CLI. */
const jsonIndent = 4;

/** Prints a value as indented JSON. */
export function printJson(context: CommandContext, value: unknown): void {
  context.out(`${JSON.stringify(value, null, jsonIndent)}\n`);
}

/**
 * Fetches one service as raw JSON, by id, name or unique id prefix.
 * @throws DaemonError with status 404 if there is none.
 */
export function getService(
  context: CommandContext,
  service: string,
  signal: AbortSignal,
): Promise<Sparse<Service>> {
  return getObject(context.api, '/services', service, signal);
}

/**
 * Fetches one node as raw JSON, by id, host name or unique id prefix. `self` is the node that the
 * CLI is connected to.
 */
export async function getNode(
  context: CommandContext,
  node: string,
  signal: AbortSignal,
): Promise<Sparse<Node>> {
  const ref = node === 'self' ? (await getInfo(onOwnNode(context), signal)).nodeId : node;
  // A node outside a swarm has no id. Send the request anyway, so that the daemon returns its own
  // error.
  return getObject(context.api, '/nodes', ref || 'self', signal);
}

/** Replaces `self` in the filter `node` with the id of the node that the CLI is connected to. */
export async function resolveSelf(
  context: CommandContext,
  filters: Filters,
  signal: AbortSignal,
): Promise<Filters> {
  const nodes = filters['node'] ?? [];
  if (!nodes.includes('self')) return filters;
  const id = idOf(await getNode(context, 'self', signal));
  return { ...filters, node: nodes.map((node) => (node === 'self' ? id : node)) };
}

/** Inspects a swarm-scoped network by name or id; `undefined` if there is none. */
export async function findSwarmNetwork(
  context: CommandContext,
  network: string,
  signal: AbortSignal,
): Promise<Sparse<Network>> {
  const path = apiPath('networks', network);
  const answer = context.api.call({ method: 'GET', path, query: { scope: 'swarm' } }, signal);
  return (await unlessNotFound(answer)) as Sparse<Network> | undefined;
}

/** Prints the warnings in a daemon response, one per line. */
export function printWarnings(context: CommandContext, answer: unknown, except?: string): void {
  for (const warning of (answer as Sparse<Accepted>)?.Warnings ?? []) {
    if (warning !== except) context.err(`WARNING: ${warning}\n`);
  }
}

/** Returns the object id from a create response. */
export function idOf(answer: unknown): string {
  return (answer as Sparse<Accepted>)?.ID ?? '';
}

/** True for a 404 response from the daemon. */
export function isNotFound(error: unknown): boolean {
  return error instanceof DaemonError && error.status === 404;
}

/** Undefined if the daemon lacks the object. */
export async function unlessNotFound<Answer>(answer: Promise<Answer>): Promise<Answer | undefined> {
  try {
    return await answer;
  } catch (error) {
    if (isNotFound(error)) return undefined;
    throw error;
  }
}

/** Undefined if the daemon or the engine responds with any error. */
export async function unlessRefused<Answer>(answer: Promise<Answer>): Promise<Answer | undefined> {
  try {
    return await answer;
  } catch (error) {
    if (error instanceof DaemonError) return undefined;
    throw error;
  }
}

/** Maximum number of attempts at an update while other clients keep changing the object. */
export const editsMax = 5;

/** True when the daemon refused an update because the object has changed since it was read. */
export function isOutOfSequence(error: unknown): boolean {
  return isRefusal(error, 'outOfSequence');
}

/** Runs `edit`, which reads an object and updates it, and again if another client changed the object meanwhile. */
export async function retryEdit<Result>(edit: () => Promise<Result>): Promise<Result> {
  for (let tries = 1; ; tries += 1) {
    try {
      return await edit();
    } catch (error) {
      if (!isOutOfSequence(error) || tries >= editsMax) throw error;
    }
  }
}
