// What a command calls the cluster that it works on.
import type { ClusterIdentity } from '../../proto/http/managers.ts';
import { printable } from '../render/text.ts';
import type { CommandContext, TargetChoice } from './context.ts';
import { unlessRefused } from './resources.ts';
import { callRoute } from './shoal-api.ts';

/** @throws like `DaemonApi.call`, also if the node is no manager or has no quorum */
export async function askIdentity(
  context: CommandContext,
  signal: AbortSignal,
): Promise<ClusterIdentity> {
  return await callRoute(context, 'GET /shoal/cluster', {}, signal);
}

/** The cluster's name, or empty if it has none. Undefined if the daemon cannot tell. */
export async function askName(
  context: CommandContext,
  signal: AbortSignal,
): Promise<string | undefined> {
  if (context.api.target === undefined) return undefined;
  return (await unlessRefused(askIdentity(context, signal)))?.Name;
}

/** The words after "the cluster": its name, or else `of context "staging"` or `at ADDRESS`. */
export function clusterText(target: TargetChoice, name: string | undefined): string {
  const { context, host } = target.place();
  return printable(name || (context === undefined ? `at ${host}` : `of context "${context}"`));
}

/** The first line of a plan, such as `Plan for shop on the cluster production:`. */
export function planHeadline(
  context: CommandContext,
  subject: string,
  name: string | undefined,
): string {
  const { target } = context.api;
  return target
    ? `Plan for ${printable(subject)} on the cluster ${clusterText(target, name)}:\n`
    : '';
}

/** What stands before a question, such as `On the cluster production: `. */
export async function questionPrefix(
  context: CommandContext,
  signal: AbortSignal,
): Promise<string> {
  const { target } = context.api;
  return target ? `On the cluster ${clusterText(target, await askName(context, signal))}: ` : '';
}
