import type { ClusterUsage } from '../../../proto/http/usage.ts';
import { renderUsage, type UsageOrder, usageScreen, usageWarnings } from './render/usage.ts';
import { printable } from '../../render/text.ts';
import { CliError, type CommandContext, DaemonError, exitCodes } from '../context.ts';
import { filterQuery, printJson, resolveSelf } from '../resources.ts';
import { callRoute } from '../shoal-api.ts';

const pauseMs = 2000;

export interface TopFlags {
  readonly node?: readonly string[];
  readonly sort: UsageOrder;
  readonly stream: boolean;
  readonly json?: boolean;
}

/** `top`: prints the CPU and memory use once, or until it is interrupted. Nodes that did not report cause warnings, not a failure. */
export async function runTop(
  context: CommandContext,
  { services, flags }: { readonly services: readonly string[]; readonly flags: TopFlags },
  signal: AbortSignal,
): Promise<void> {
  const filters = await resolveSelf(context, { service: services, node: flags.node ?? [] }, signal);
  const measure = (): Promise<ClusterUsage> =>
    callRoute(context, 'GET /shoal/usage', { query: filterQuery(filters) }, signal);
  try {
    const usage = await measure();
    if (flags.json === true) printJson(context, usage);
    else if (flags.stream) await watch(context, { usage, measure, order: flags.sort }, signal);
    else print(context, usage, flags.sort);
  } catch (error) {
    throw signal.aborted ? new CliError('', exitCodes.interrupted) : error;
  }
}

interface Watch {
  /** The first measurement. */
  readonly usage: ClusterUsage;
  readonly measure: () => Promise<ClusterUsage>;
  readonly order: UsageOrder;
}

/** Shows one measurement after the other, and outlasts server errors such as those of a leader election. */
async function watch(
  context: CommandContext,
  { usage: first, measure, order }: Watch,
  signal: AbortSignal,
): Promise<never> {
  const screen = context.sinks.out.isTerminal ? context.openScreen() : undefined;
  const tolerate = (error: unknown): DaemonError => {
    if (error instanceof DaemonError && error.status >= 500) return error;
    throw error;
  };
  for (let usage: ClusterUsage | DaemonError = first; ; usage = await measure().catch(tolerate)) {
    if (usage instanceof DaemonError) {
      const line = printable(usage.message);
      if (screen === undefined) context.err(`${line}\n`);
      else screen.draw([line.slice(0, screen.columns())]);
    } else if (screen === undefined) {
      print(context, usage, order);
      // Waiting for the reader keeps a stalled pipe from filling the memory.
      await context.sinks.out.write(Uint8Array.of(0x0a));
    } else
      screen.draw(usageScreen(usage, order, { columns: screen.columns(), rows: screen.rows() }));
    await context.clock.sleep(pauseMs, signal);
  }
}

function print(context: CommandContext, usage: ClusterUsage, order: UsageOrder): void {
  context.out(renderUsage(usage, order));
  for (const warning of usageWarnings(usage)) context.err(`${warning}\n`);
}
