// `shoal outdated` and `shoal stack update`.
import { parseRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import type { ServiceImage, UpdateRequest } from '../../../proto/http/updates.ts';
import { humanAgo } from '../../render/age.ts';
import { renderList } from '../../render/format.ts';
import { CliError, type CommandContext } from '../context.ts';
import { printJson } from '../resources.ts';
import { callRoute } from '../shoal-api.ts';
import { adviseOnLostStart, awaitSchedule, followRelease } from '../stacks/follow.ts';
import { acceptPlan, printPlan, timeoutSeconds, type ReleaseFlags } from '../stacks/plan.ts';
import { renderPlan } from '../stacks/render/stacks.ts';

export interface OutdatedFlags {
  readonly json?: boolean;
  readonly check?: boolean;
}

export interface StackUpdateFlags extends ReleaseFlags {
  readonly checkpoint?: boolean;
}

export async function runOutdated(
  context: CommandContext,
  { stack, flags }: { readonly stack: string | undefined; readonly flags: OutdatedFlags },
  signal: AbortSignal,
): Promise<void> {
  const stacks =
    stack === undefined
      ? await callRoute(context, 'GET /shoal/stacks', {}, signal)
      : [{ Name: stack }];
  // The daemon merges concurrent lookups of one tag.
  const lists = stacks.map(({ Name: name }) =>
    callRoute(context, 'POST /shoal/stacks/:name/outdated', { name }, signal),
  );
  const all = (await Promise.all(lists)).flat();
  const open = all.filter(({ State }) => State !== 'up-to-date');
  const count = (state: ServiceImage['State']): number =>
    all.filter(({ State }) => State === state).length;
  const summary = `${count('outdated')} outdated, ${count('unknown')} unknown, ${count('up-to-date')} up to date`;
  const rows = open.map(({ Stack, Service, Tag, State, BuiltAt, Schedule = '', Reason = '' }) => {
    const built = BuiltAt ? humanAgo(parseRfc3339(BuiltAt) ?? 0, context.clock.wallMs()) : '';
    return [Stack, Service, Tag, State, built, Schedule, Reason];
  });
  const fields = ['Stack', 'Service', 'Image', 'State', 'Built', 'Schedule', 'Note'];
  if (flags.json === true) printJson(context, all);
  else
    context.out(
      `${rows.length > 0 ? renderList(fields, rows, undefined) : ''}${summary}\n${renderNewerTags(all)}`,
    );
  context.err(
    'Shoal skips built and pushed images and written digests. A rebuild for another platform also counts as new.\n',
  );
  if (flags.check === true && open.length > 0)
    throw new CliError('not every image is known to be up to date');
}

/** Empty unless a service has a newer tag, or may have one. */
function renderNewerTags(images: readonly ServiceImage[]): string {
  const rows = images.flatMap(({ Stack, Service, Tag, NewerTags }) => {
    if (NewerTags === undefined || NewerTags.State === 'none') return [];
    const blank = NewerTags.State === 'unknown' ? 'unknown' : '-';
    const { SameMajor = blank, LaterMajor = blank, Reason = '' } = NewerTags;
    return [[Stack, Service, Tag, SameMajor, LaterMajor, Reason]];
  });
  if (rows.length === 0) return '';
  const fields = ['Stack', 'Service', 'Image', 'SameMajor', 'LaterMajor', 'Note'];
  return `\nNewer tags, which you can set in the Compose file:\n${renderList(fields, rows, undefined)}`;
}

export async function runStackUpdate(
  context: CommandContext,
  args: {
    readonly name: string;
    readonly services: readonly string[];
    readonly flags: StackUpdateFlags;
  },
  signal: AbortSignal,
): Promise<void> {
  const { name, services: Services, flags } = args;
  const route = 'POST /shoal/stacks/:name/update';
  const body: UpdateRequest = {
    Services,
    TimeoutSeconds: timeoutSeconds(flags),
    ...(flags.checkpoint !== undefined && { Checkpoint: flags.checkpoint ? 'required' : 'off' }),
  };
  const { Plan: plan } = await callRoute(
    context,
    route,
    { name, body: { ...body, PlanOnly: true } },
    signal,
  );
  if (flags.plan !== true && (await awaitSchedule(context, plan, signal)))
    return await runStackUpdate(context, args, signal);
  if (plan.Unchanged && !(flags.json === true && flags.plan === true)) {
    await followRelease(context, { plan, number: undefined }, flags, signal);
    return;
  }
  const text = renderPlan(plan, 'not in the project; it does not run again');
  await printPlan(context, { json: { ...plan, Lookups: undefined }, text, flags }, signal);
  const Answers = await acceptPlan(context, { plan, flags }, signal);
  if (Answers === undefined) return;
  const { Basis, HostPaths, Lookups } = plan;
  const started = await callRoute(
    context,
    route,
    { name, body: { ...body, Answers, Basis, HostPaths, Lookups } },
    signal,
  ).catch(adviseOnLostStart(name, signal));
  await followRelease(context, { plan: started.Plan, number: started.Release }, flags, signal);
}
