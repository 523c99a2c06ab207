/** The verbs of `shoal network`. */
import type { Created, PrunedNetworks } from '../../../proto/http/docker-responses.ts';
import type { Sparse } from '../../../proto/http/sparse.ts';
import { networkIdText, renderNetworkList, sortNetworks } from './render/network-list.ts';
import { printable } from '../../render/text.ts';
import { CliError, type CommandContext } from '../context.ts';
import { inspect, type InspectFlags } from '../inspect.ts';
import { apiPath, askList, filterQuery, parseFilters, printJson } from '../resources.ts';
import type { ListFlags } from '../service/ls.ts';
import { buildNetworkSpec, type NetworkFlags } from '../service/spec/network-spec.ts';
import { questionPrefix } from '../cluster-name.ts';

/** `network create`: creates a network and prints its id. */
export async function runNetworkCreate(
  context: CommandContext,
  { name, flags }: { readonly name: string; readonly flags: NetworkFlags },
  signal: AbortSignal,
): Promise<void> {
  const body = buildNetworkSpec(name, flags);
  const request = { method: 'POST', path: '/networks/create', body } as const;
  const answer = (await context.api.call(request, signal)) as Sparse<Created>;
  const warning = answer?.Warning ?? '';
  if (warning !== '') context.err(`WARNING: ${printable(warning)}\n`);
  context.out(`${answer?.Id ?? ''}\n`);
}

export interface NetworkLsFlags extends ListFlags {
  /** False for `--no-trunc`. */
  readonly trunc: boolean;
}

/** `network ls`: prints a table, only the ids, or the API's JSON. */
export async function runNetworkLs(
  context: CommandContext,
  flags: NetworkLsFlags,
  signal: AbortSignal,
): Promise<void> {
  const networks = await askList(context, '/networks', parseFilters(flags.filter ?? []), signal);
  if (flags.json === true) {
    printJson(context, networks);
  } else if (flags.quiet === true) {
    const lines = sortNetworks(networks).map((each) => `${networkIdText(each, flags.trunc)}\n`);
    context.out(lines.join(''));
  } else {
    context.out(renderNetworkList(networks, flags.trunc, flags.format));
  }
}

/** `network inspect`: prints networks as the API returns them. */
export function runNetworkInspect(
  context: CommandContext,
  { refs, flags }: { readonly refs: readonly string[]; readonly flags: InspectFlags },
  signal: AbortSignal,
): Promise<void> {
  return inspect(context, {
    kind: 'network',
    refs,
    flags,
    get: (ref) => context.api.call({ method: 'GET', path: apiPath('networks', ref) }, signal),
  });
}

export interface NetworkPruneFlags {
  readonly force?: boolean;
  readonly filter?: readonly string[];
}

/** `network prune`: after confirmation, removes unused networks and prints their names. */
export async function runNetworkPrune(
  context: CommandContext,
  flags: NetworkPruneFlags,
  signal: AbortSignal,
): Promise<void> {
  const query = filterQuery(parseFilters(flags.filter ?? []));
  if (flags.force !== true) {
    const prefix = await questionPrefix(context, signal);
    context.err(`${prefix}Remove the unused networks of the swarm and of this node? [y/N] `);
    if (!/^y(?:es)?$/i.test((await context.readLine(signal)).trim())) {
      throw new CliError('nothing was removed; --force skips the question');
    }
  }
  const request = { method: 'POST', path: '/networks/prune', query } as const;
  const answer = (await context.api.call(request, signal)) as Sparse<PrunedNetworks>;
  const lines = (answer?.NetworksDeleted ?? []).map((name) => `${printable(name)}\n`);
  if (lines.length > 0) context.out(`Deleted Networks:\n${lines.join('')}`);
}
