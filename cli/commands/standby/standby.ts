import { humanBytes } from '../../../common/pure/text/byte-size.ts';
import { parseStandbySize, standbySizeRule } from '../../../common/pure/standby/standby-size.ts';
import type {
  PlannedStandby,
  StandbyChange,
  StandbyRequest,
} from '../../../proto/http/standbys.ts';
import type { VolumeStandbyInfo } from '../../../proto/http/volumes.ts';
import { printable, printableLines } from '../../render/text.ts';
import { confirm } from '../confirm.ts';
import { CliError, usageError, type CommandContext } from '../context.ts';
import { callRoute } from '../shoal-api.ts';
import { checkWith, waitFor, type Observation } from '../waiter.ts';
import { followVolumeOperation } from '../volumes/follow-volume.ts';
import { standbyLine } from './render/standby-plans.ts';
import { getVolume } from '../volumes/volumes.ts';
import { deadlines } from '../../deadlines.ts';

export interface StandbyFlags {
  readonly size?: string;
  readonly node?: string;
  readonly plan?: boolean;
  readonly detach?: boolean;
  readonly yes?: boolean;
}

export interface StandbyArguments {
  readonly verb: 'add' | 'grow' | 'remove' | 'promote' | 'verify';
  readonly names: readonly string[];
  readonly flags: StandbyFlags;
}

/** The closing sentence, or what is still missing. */
type Outcome = { readonly done: string } | { readonly missing: string; readonly mayLast?: boolean };

/** `volume standby add`, `grow`, `rm`, `verify` and `promote` */
export async function runVolumeStandby(
  context: CommandContext,
  { verb, names, flags }: StandbyArguments,
  signal: AbortSignal,
): Promise<void> {
  const request = { Names: names, Size: sizeOf(flags), Node: flags.node };
  const post = (more: Partial<StandbyRequest>): Promise<StandbyChange> =>
    callRoute(
      context,
      `POST /shoal/volumes/standby/${verb}`,
      { body: { ...request, ...more } },
      signal,
    );
  const say = (lines: readonly string[]): void => {
    context.out(printableLines(lines));
  };
  const asks = verb === 'remove' || verb === 'promote';
  const first = await post({ DryRun: asks || flags.plan === true });
  const warnings = [...new Set(first.Warnings)].map((line) => `! ${line}`);
  const consequences = [...first.Volumes.map(standbyLine), ...warnings];
  if (flags.plan === true) return say(consequences);
  const question = verb === 'remove' ? 'Remove the standby?' : 'Accept the loss?';
  if (asks) await confirm(context, { consequences, question, yes: flags.yes }, signal);
  else say(consequences);
  const { Volumes, OperationID: operationId } = asks ? await post({ Token: first.Token }) : first;
  if (flags.detach === true) return;
  const name = Volumes[0]?.Volume ?? '';
  if (operationId !== '') await followVolumeOperation(context, { name, operationId }, signal);
  for (const planned of Volumes) {
    const check = async (): Promise<Outcome> =>
      verb === 'grow'
        ? growthOf(planned, await post({ DryRun: true }))
        : await outcomeOf(context, planned, signal);
    say([await settle(context, planned.Volume, check, signal)]);
  }
}

function sizeOf({ size }: StandbyFlags): number | undefined {
  const bytes = size === undefined ? undefined : parseStandbySize(size);
  if (size === undefined || bytes !== undefined) return bytes;
  throw usageError(printable(`invalid size ${JSON.stringify(size)}: must be ${standbySizeRule}`));
}

function growthOf({ Volume, Size }: PlannedStandby, { Grown, Warnings }: StandbyChange): Outcome {
  if (Grown === true) return { done: `${Volume} has ${humanBytes(Size)} now.` };
  return { missing: ['growing', ...Warnings].join(': ') };
}

async function outcomeOf(
  context: CommandContext,
  { Volume: name, Action, Home: chosen }: PlannedStandby,
  signal: AbortSignal,
): Promise<Outcome> {
  const { Standby, Home } = await getVolume(context, { name, measure: false }, signal);
  const prune = 'until "shoal volume prune"';
  if (Standby === undefined) {
    if (Action !== 'remove')
      throw new CliError(printable(`${name} has lost its standby meanwhile`));
    return {
      done: `${name} is a plain volume on ${Home?.Node}. The reserved files stay on both nodes ${prune}.`,
    };
  }
  if (Action === 'verify') return comparisonOf(name, Standby);
  const { State, Node, Reason, ResyncPercent } = Standby;
  if (Action === 'promote' && State !== 'waiting' && Home?.Node === chosen)
    return {
      done: `${chosen} serves ${name}. It has no current standby until "shoal volume ls" shows in-sync.`,
    };
  if (Action !== 'remove' && Action !== 'promote' && State === 'in-sync') {
    const old = Action === 'convert' ? ` The plain copy stays on ${chosen} ${prune}.` : '';
    return { done: `The standby of ${name} on ${Node} is in sync.${old}` };
  }
  const percent = ResyncPercent === undefined ? '' : ` ${ResyncPercent}%`;
  return { missing: `${State}${percent}${Reason ? `: ${Reason}` : ''}` };
}

/** @throws CliError if the copies differ, or cannot be read */
function comparisonOf(name: string, { State, Reason, Size, Check }: VolumeStandbyInfo): Outcome {
  const fail = (text: string): never => {
    throw new CliError(printable(`cannot verify ${name}: ${text}; see "shoal status"`));
  };
  if (Check?.State === 'different')
    throw new CliError(printable(`the two copies of ${name} differ; see "shoal status"`));
  if (Check?.Error !== undefined) fail(Check.Error);
  if (Check?.ComparedBytes === undefined)
    return Check?.VerifiedAt === undefined
      ? fail('it has got another standby')
      : { done: `The two copies of ${name} are equal.` };
  if (State !== 'in-sync') return { missing: `${State}${Reason ? `: ${Reason}` : ''}` };
  return {
    missing: `compared ${humanBytes(Check.ComparedBytes)} of ${humanBytes(Size)}`,
    mayLast: true,
  };
}

/** Shows what is missing until nothing is. @throws CliError if nothing new happens for `deadlines.standbyStallMs` */
function settle(
  context: CommandContext,
  name: string,
  check: () => Promise<Outcome>,
  signal: AbortSignal,
): Promise<string> {
  const advice = (): string => checkWith(`volume inspect ${name}`);
  const seen = new Set<string>();
  let sinceMs = context.clock.nowMs();
  const observe = async (isResumed: boolean): Promise<Observation<string>> => {
    const outcome = await check();
    if ('done' in outcome) return { result: outcome.done };
    const { missing } = outcome;
    const nowMs = context.clock.nowMs();
    if (isResumed || outcome.mayLast === true || !seen.has(missing)) sinceMs = nowMs;
    seen.add(missing);
    if (nowMs - sinceMs >= deadlines.standbyStallMs)
      throw new CliError(`${printable(`${name} is still ${missing}`)}\n${advice()}`);
    return { lines: new Map([[name, `${name}: ${missing}`]]), result: undefined };
  };
  return waitFor(context, { observe, advice, pollMs: 500 }, signal);
}
