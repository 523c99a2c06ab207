/** The verbs of `shoal stack`. */
import { forLastRelease } from '../../../common/pure/cluster/last-release.ts';
import { renderPlan, renderReleases, renderStackList } from './render/stacks.ts';
import { printable } from '../../render/text.ts';
import { CliError, type CommandContext, type OutputFlags } from '../context.ts';
import { printJson } from '../resources.ts';
import { runServicePs, type ServicePsFlags } from '../service/ps.ts';
import { callRoute } from '../shoal-api.ts';
import { parseCount } from '../service/spec/quantities.ts';
import { adviseOnLostStart, followRelease } from './follow.ts';
import { acceptPlan, printPlan, timeoutSeconds, type ReleaseFlags } from './plan.ts';
import { humanAgo } from '../../render/age.ts';
import { parseRfc3339 } from '../../../common/pure/time/rfc3339.ts';

interface StackArgs<Flags> {
  readonly name: string;
  readonly flags: Flags;
}

export async function runStackLs(
  context: CommandContext,
  { json, format }: OutputFlags,
  signal: AbortSignal,
): Promise<void> {
  const stacks = await callRoute(context, 'GET /shoal/stacks', {}, signal);
  if (json === true) printJson(context, stacks);
  else context.out(renderStackList(stacks, { nowMs: context.clock.wallMs(), format }));
}

export async function runStackPs(
  context: CommandContext,
  { name, flags }: StackArgs<ServicePsFlags>,
  signal: AbortSignal,
): Promise<void> {
  const { Services } = await callRoute(context, 'GET /shoal/stacks/:name', { name }, signal);
  if (Services.length === 0) throw new CliError(printable(`the stack ${name} has no services`));
  await runServicePs(context, { services: Services.map(({ ID }) => ID), flags }, signal);
}

export async function runStackHistory(
  context: CommandContext,
  { name, flags }: StackArgs<OutputFlags>,
  signal: AbortSignal,
): Promise<void> {
  const { Releases } = await callRoute(context, 'GET /shoal/stacks/:name', { name }, signal);
  if (flags.json === true) printJson(context, Releases);
  else
    context.out(renderReleases(Releases, { nowMs: context.clock.wallMs(), format: flags.format }));
}

export interface RollbackFlags extends ReleaseFlags {
  readonly data?: boolean;
  readonly before?: string;
  readonly undo?: boolean;
}

/** `stack rollback`: returns to an earlier release, or rolls back the one in progress. */
export async function runStackRollback(
  context: CommandContext,
  { name, to, flags }: StackArgs<RollbackFlags> & { readonly to: string | undefined },
  signal: AbortSignal,
): Promise<void> {
  const body = {
    To: releaseNumber(to),
    Data: flags.data,
    Before: releaseNumber(flags.before),
    Undo: flags.undo,
    TimeoutSeconds: timeoutSeconds(flags),
  };
  const { Release: latest } = await callRoute(context, 'GET /shoal/stacks/:name', { name }, signal);
  const route = 'POST /shoal/stacks/:name/rollback';
  const { Plan: plan } = await callRoute(
    context,
    route,
    {
      name,
      body: { ...body, ...forLastRelease.planRequest, Answers: flags.accept, PlanOnly: true },
    },
    signal,
  );
  const data = plan.Data
    ? `the data returns to before release ${plan.Data.Before} (${humanAgo(parseRfc3339(plan.Data.Time) ?? 0, context.clock.wallMs())})`
    : 'volumes and databases keep their current data';
  const hasJobs = plan.Services.some(
    ({ Job, Action }) => Job && Action !== 'remove' && Action !== 'orphan',
  );
  const jobs = hasJobs ? ', and migrations or other jobs do not run again' : '';
  const text = `${renderPlan(plan, 'it keeps its current version')}! ${data}${jobs}\n`;
  await printPlan(context, { json: plan, text, flags }, signal);
  const Answers = await acceptPlan(context, { plan, flags }, signal);
  if (Answers === undefined) return;
  const started = await callRoute(
    context,
    route,
    { name, body: { ...body, Answers, Basis: plan.Basis, HostPaths: plan.HostPaths } },
    signal,
  ).catch(adviseOnLostStart(name, signal));
  const isRollbackWanted = started.Release === latest?.Number;
  await followRelease(
    context,
    { plan: started.Plan, number: started.Release, isRollbackWanted },
    flags,
    signal,
  );
}

function releaseNumber(text: string | undefined): number | undefined {
  return text === undefined ? undefined : parseCount('the release', text, Number.MAX_SAFE_INTEGER);
}
