import type { PlanQuestion, StackPlan } from '../../../proto/http/stacks.ts';
import { noteText } from './render/stacks.ts';
import { printable } from '../../render/text.ts';
import { acceptedIds, askQuestions, questionLine, type ConsentFlags } from './questions.ts';
import { CliError, type CommandContext, usageError } from '../context.ts';
import { parseDurationNanoseconds } from '../service/spec/quantities.ts';
import type { FollowFlags } from './follow.ts';
import { askName, planHeadline } from '../cluster-name.ts';
import { printJson } from '../resources.ts';

/** The flags of the commands that start a release. */
export interface ReleaseFlags extends FollowFlags, ConsentFlags {
  readonly plan?: boolean;
  readonly timeout?: string;
}

export function timeoutSeconds({ timeout }: ReleaseFlags): number | undefined {
  if (timeout === undefined) return undefined;
  const seconds = Math.ceil(parseDurationNanoseconds('--timeout', timeout) / 1e9);
  if (seconds === 0) throw usageError('--timeout must be above 0');
  return seconds;
}

/** Prints `text`, or `json` if the flags ask for it, with the cluster's name. With `--json`, standard output has only the plan or only the verdict. */
export async function printPlan(
  context: CommandContext,
  {
    json,
    text,
    flags,
  }: { readonly json: StackPlan; readonly text: string; readonly flags: ReleaseFlags },
  signal: AbortSignal,
): Promise<void> {
  const name = await askName(context, signal);
  if (flags.json === true && flags.plan === true)
    printJson(context, { ...json, ClusterName: name });
  else
    (flags.json === true ? context.err : context.out)(
      planHeadline(context, json.Stack, name) + text,
    );
}

/**
 * Checks a plan that has been printed, and asks its questions and `more`.
 * @param locate returns the start of an error line about a service
 * @returns the answers for the release; undefined with `--plan`
 * @throws CliError if the plan has errors, or the user declines
 */
export async function acceptPlan(
  context: CommandContext,
  {
    plan,
    flags,
    more = [],
    locate = () => '',
  }: {
    readonly plan: StackPlan;
    readonly flags: ReleaseFlags;
    readonly more?: readonly PlanQuestion[];
    readonly locate?: (service: string) => string;
  },
  signal: AbortSignal,
): Promise<readonly string[] | undefined> {
  if (plan.Errors.length > 0) {
    const lines = plan.Errors.map((note) =>
      printable((note.Service ? locate(note.Service) : '') + noteText(note)),
    );
    throw new CliError([...lines, 'nothing was changed'].join('\n'));
  }
  const questions = [...plan.Questions, ...more];
  if (flags.plan === true) {
    context.err(questions.map((one) => `? ${printable(questionLine(one))}\n`).join(''));
    return undefined;
  }
  await askQuestions(context, questions, flags, signal);
  return [...new Set([...plan.Questions.map(({ ID }) => ID), ...acceptedIds(flags)])];
}
