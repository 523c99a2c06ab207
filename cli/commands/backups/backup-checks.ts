import type { OutcomeLine, RepairResult, VerifyResult } from '../../../proto/http/backup-checks.ts';
import { renderVerified } from './render/backup-checks.ts';
import { printable } from '../../render/text.ts';
import { shortSnapshot, timeWithAge } from './render/volume-backups.ts';
import { jsonLines } from '../images/build/engine.ts';
import { confirm } from '../confirm.ts';
import { CliError, ConnectionError, usageError, type CommandContext } from '../context.ts';
import { printJson } from '../resources.ts';
import { routeRequest } from '../shoal-api.ts';
import { type Observation, waitFor } from '../waiter.ts';

export interface CheckFlags {
  readonly cluster?: boolean;
  readonly json?: boolean;
  readonly yes?: boolean;
}

interface CheckArguments {
  readonly name: string | undefined;
  readonly snapshot?: string | undefined;
  readonly flags: CheckFlags;
}

/** `volume verify` */
export async function runVolumeVerify(
  context: CommandContext,
  given: CheckArguments,
  signal: AbortSignal,
): Promise<void> {
  const { name, shown } = targetOf(given);
  const request = routeRequest('POST /shoal/volumes/verify', {
    query: { name, snapshot: given.snapshot ?? '' },
  });
  const first = await context.api.stream(request, signal);
  context.err(`Checking the backups of ${shown}, and restoring one into scratch space...\n`);
  const result = await followCheck<VerifyResult>(
    context,
    { what: 'check', request, first },
    signal,
  );
  if (result.Damage !== '')
    context.err(`WARNING: ${printable(result.Damage)}: see "shoal status"\n`);
  if (given.flags.json === true) printJson(context, result);
  else context.out(renderVerified(result, context.clock.wallMs()));
}

/** `volume repair` */
export async function runVolumeRepair(
  context: CommandContext,
  given: CheckArguments,
  signal: AbortSignal,
): Promise<void> {
  const { name: Name, shown } = targetOf(given);
  const repair = async (Remove?: readonly string[]): Promise<RepairResult> => {
    const request = routeRequest('POST /shoal/volumes/repair', { body: { Name, Remove } });
    // A daemon that has never responded is not waited for.
    const first = Remove === undefined ? await context.api.stream(request, signal) : undefined;
    if (first !== undefined) context.err(`Checking the backups of ${shown}...\n`);
    const result = await followCheck<RepairResult>(
      context,
      { what: 'repair', request, first },
      signal,
    );
    if (result.Snapshot !== '')
      context.out(`Stored snapshot ${printable(shortSnapshot(result.Snapshot))} of ${shown}.\n`);
    return result;
  };
  const { Damage, Damaged, Times } = await repair();
  if (Damage !== '') {
    const removal = [
      'These snapshots will be removed, including their intact files:',
      ...Damaged.map((id) => {
        const time = Times?.[id];
        return time === undefined
          ? `  ${id}`
          : `  ${id} from ${timeWithAge(time, context.clock.wallMs())}`;
      }),
    ];
    const consequences = [
      `The latest backup is intact, but ${Damage}.`,
      ...(Damaged.length > 0 ? removal : []),
    ];
    const question = Damaged.length > 0 ? 'Remove them?' : 'Accept the loss?';
    await confirm(
      context,
      { consequences, question, yes: given.flags.yes, declined: 'nothing was removed' },
      signal,
    );
    const { Damage: left } = await repair(Damaged);
    if (left !== '')
      throw new CliError(printable(`there is more damage, so run the command again: ${left}`));
  }
  context.out(`The backups of ${shown} have no known damage.\n`);
}

function targetOf({ name, flags }: CheckArguments): {
  readonly name: string;
  readonly shown: string;
} {
  if ((name === undefined) !== (flags.cluster === true))
    throw usageError('give either a volume or --cluster');
  return name === undefined
    ? { name: ':cluster', shown: 'the cluster' }
    : { name, shown: printable(name) };
}

interface Check {
  readonly what: 'check' | 'repair';
  readonly request: ReturnType<typeof routeRequest>;
  /** The response, if the request has been sent. */
  readonly first: AsyncIterable<Uint8Array> | undefined;
}

/** A check ends with its connection, so it starts again after an outage. A repair removes only the named snapshots, if they are still damaged. */
function followCheck<Result>(
  context: CommandContext,
  { what, request, first }: Check,
  signal: AbortSignal,
): Promise<Result> {
  const observe = async (isResumed: boolean): Promise<Observation<Result>> => ({
    result: await outcomeOf<Result>(
      isResumed || first === undefined ? await context.api.stream(request, signal) : first,
    ),
  });
  const advice = (): string => `The ${what} has not finished: run the command again.`;
  return waitFor(context, { observe, advice }, signal);
}

async function outcomeOf<Result>(response: AsyncIterable<Uint8Array>): Promise<Result> {
  const lines = jsonLines(response) as AsyncIterable<OutcomeLine<Result>>;
  for await (const line of lines) {
    if (line.Error !== undefined) throw new CliError(printable(line.Error));
    if (line.Result !== undefined) return line.Result;
  }
  throw new ConnectionError('the connection ended before the result');
}
