// `shoal stack wait`.
import { parseRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import type { ComposeOptions } from '../../compose/load/discover.ts';
import type { ComposeHost } from '../../compose/load/sources.ts';
import { humanAgo } from '../../render/age.ts';
import { printable } from '../../render/text.ts';
import { questionPrefix } from '../cluster-name.ts';
import { findStack } from '../compose/find-stack.ts';
import { CliError, type CommandContext } from '../context.ts';
import { nameWaitingVariables, withStoredVariables } from '../env/stored.ts';
import { followRelease } from './follow.ts';
import { printUrls, warnOfMissingCertificates } from './sites.ts';
import { withStackName } from './stack-name.ts';

export interface StackWaitFlags extends ComposeOptions {
  readonly json?: boolean;
  readonly verbose?: boolean;
}

interface WaitArgs {
  readonly stack: string | undefined;
  readonly flags: StackWaitFlags;
  readonly host: ComposeHost;
}

/** Follows the stack's latest release, which may have ended, and concludes as its deploy does. */
export async function runStackWait(
  context: CommandContext,
  args: WaitArgs,
  signal: AbortSignal,
): Promise<void> {
  const options = withStackName(args.flags, args.stack);
  const host = await withStoredVariables(context, { options, host: args.host }, signal);
  const { name, stack } = await findStack(context, { options, host }, signal);
  if (stack === undefined) throw new CliError(printable(`no such stack: ${name}`));
  if (stack.Release === undefined)
    throw new CliError(printable(`the stack ${name} has no release: "shoal deploy" starts one`));
  const { Number: number, Actor, StartedAt, EndedAt } = stack.Release;
  // After a lost connection, this line shows whether the release is the user's own or an earlier one.
  const ago = humanAgo(parseRfc3339(StartedAt) ?? 0, context.clock.wallMs());
  const cluster = await questionPrefix(context, signal);
  const start = EndedAt ? 'no release is in progress; the last is' : 'following';
  context.err(
    `${cluster}${printable(`${start} release ${number} of ${name}, started ${ago} by ${Actor}`)}\n`,
  );
  const Services = await followRelease(context, { stack: name, number }, options, signal).catch(
    nameWaitingVariables(context, host, signal),
  );
  const sites = { Stack: name, Services, Unchanged: EndedAt !== undefined };
  if (context.sinks.out.isTerminal && options.json !== true)
    await printUrls(context, sites, signal);
  await warnOfMissingCertificates(context, sites, signal);
}
