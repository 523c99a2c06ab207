import type { Stack, StackRemoval } from '../../../proto/http/stacks.ts';
import { printable, printableLines } from '../../render/text.ts';
import { confirm } from '../confirm.ts';
import { CliError, type CommandContext } from '../context.ts';
import { isOutage } from '../outage.ts';
import { callRoute } from '../shoal-api.ts';
import { type Observation, waitFor } from '../waiter.ts';
import { expiryText } from './render/previews.ts';
import { deadlines } from '../../deadlines.ts';
import { unlessNotFound } from '../resources.ts';

const pollMs = 2000;

export interface StackRmFlags {
  readonly volumes?: boolean;
  readonly yes?: boolean;
}

interface StackRmArgs {
  readonly name: string;
  readonly flags: StackRmFlags;
  /** The volumes that stay despite `--volumes`. */
  readonly spared?: readonly string[];
  /** Runs once the user has agreed. Returns true if it has named the work that the removal interrupts. */
  readonly prepare?: () => Promise<boolean>;
}

/** `stack rm` */
export async function runStackRm(
  context: CommandContext,
  { name, flags, spared = [], prepare }: StackRmArgs,
  signal: AbortSignal,
): Promise<void> {
  const read = (): Promise<Stack> =>
    callRoute(context, 'GET /shoal/stacks/:name', { name }, signal);
  const stack = await (flags.volumes === true ? unlessNotFound(read()) : read());
  if (stack === undefined) {
    if (await removeKeptLogs(context, name, signal)) return;
    throw new CliError(`stack ${printable(name)} not found`);
  }
  const doomed = stack.Volumes.filter((volume) => !spared.includes(volume));
  if (flags.volumes === true && doomed.length > 0) {
    const consequences = [
      ...doomed.map((volume) => `The volume ${volume} and its data will be deleted.`),
      "The stack's logs will be deleted too.",
    ];
    const question = `Remove stack ${name}?`;
    await confirm(context, { consequences, question, yes: flags.yes }, signal);
  }
  const hasWarned = await prepare?.();
  // A removal is resumed only if the services still have these versions.
  const current = prepare === undefined ? stack : await read();
  const removal = await remove(context, current, { ...flags, spared }, signal);
  if (hasWarned !== true) context.err(interruptionNote(removal));
  if (removal.LostLogin) context.err(`WARNING: ${printable(removal.LostLogin)}\n`);
  for (const text of removal.LeftData ?? []) context.err(`WARNING: ${printable(text)}\n`);
  const lines = [
    ...removal.Services.map((service) => `removed service ${service}`),
    ...removal.RemovedVolumes.map((volume) => `removed volume ${volume}`),
    ...removal.KeptVolumes.map((volume) => `kept volume ${volume}`),
  ];
  if (stack.Preview?.State === 'active' && removal.KeptVolumes.length > 0)
    lines.push(
      `the volumes that this preview created are deleted ${expiryText(stack.Preview, context.clock.wallMs())}, unless you run "shoal stack keep ${name}"`,
    );
  context.out(printableLines(lines));
  if (removal.Warnings.length > 0)
    throw new CliError(removal.Warnings.map((line) => printable(line)).join('\n'));
}

/** The logs may be all that an earlier removal has left. Returns false if a node has not answered, so that the name may be a mistake. */
export async function removeKeptLogs(
  context: CommandContext,
  name: string,
  signal: AbortSignal,
): Promise<boolean> {
  // Fails with "not found" if every node says that there are none. Of this time range, the only gaps are the nodes that do not say.
  const { Gaps = [] } = await callRoute(
    context,
    'GET /shoal/stacks/:name/logs/search',
    { name, query: { until: '1' } },
    signal,
  );
  // Unlike `DELETE`, this refuses a stack that has been deployed meanwhile.
  const body = { Versions: [], StoredVolumes: [], VolumesWithHome: [] };
  const route = 'POST /shoal/stacks/:name/resume-removal';
  await callRoute(context, route, { name, query: { volumes: true }, body }, signal);
  const text =
    Gaps.length === 0
      ? `removed the kept logs of ${name}`
      : `removed any kept logs of ${name}; a node that did not respond deletes its own when it returns`;
  context.out(printableLines([text]));
  return Gaps.length === 0;
}

export function interruptionNote({
  Interrupted,
}: {
  readonly Interrupted?: string | undefined;
}): string {
  return Interrupted ? `WARNING: this interrupts ${printable(Interrupted)}\n` : '';
}

/** `stack rm-checkpoint` */
export async function runCheckpointRm(
  context: CommandContext,
  { name, number, flags: { yes } }: StackRmArgs & { readonly number: string },
  signal: AbortSignal,
): Promise<void> {
  const consequences = [
    `The data of ${name} can then no longer return to before release ${number}.`,
  ];
  await confirm(context, { consequences, question: 'Delete the checkpoint?', yes }, signal);
  const route = 'DELETE /shoal/stacks/:name/checkpoints/:number';
  await callRoute(context, route, { name, number }, signal);
  context.out(`deleted the checkpoint from before release ${number} of ${printable(name)}\n`);
}

/** Sends the `DELETE` only once, because a second one would also remove a later deploy. */
async function remove(
  context: CommandContext,
  { Name: name, Services, Contents }: Stack,
  { volumes, spared }: StackRmFlags & { readonly spared: readonly string[] },
  signal: AbortSignal,
): Promise<StackRemoval> {
  const advice = (): string =>
    'The stack may be partly removed: see "shoal stack ls". Running the command again removes all that the stack then has.';
  const target = { name, query: { volumes, keep: spared.join(',') || undefined } };
  const first = callRoute(context, 'DELETE /shoal/stacks/:name', target, signal);
  try {
    return await first;
  } catch (error) {
    if (!isOutage(error)) throw error;
  }
  let untilMs: number | undefined;
  const observe = async (isResumed: boolean): Promise<Observation<StackRemoval>> => {
    if (isResumed) untilMs = context.clock.nowMs() + deadlines.volumeNodeMs;
    // The first poll throws the outage, which the waiter announces.
    if (untilMs === undefined) return { result: await first };
    const route = 'POST /shoal/stacks/:name/resume-removal';
    const rest = await callRoute(context, route, { ...target, body: Contents }, signal);
    const isLeft = volumes === true && rest.KeptVolumes.some((one) => !spared.includes(one));
    if (isLeft && context.clock.nowMs() < untilMs) return { result: undefined };
    return { result: { ...rest, Services: Services.map(({ Name }) => Name) } };
  };
  return await waitFor(context, { observe, advice, pollMs }, signal);
}
