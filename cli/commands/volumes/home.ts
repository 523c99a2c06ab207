import type { HomeChange } from '../../../proto/http/volumes.ts';
import { printable } from '../../render/text.ts';
import { homeConsequences } from './render/volume-changes.ts';
import { confirm } from '../confirm.ts';
import { usageError, type CommandContext } from '../context.ts';
import { callRoute } from '../shoal-api.ts';
import { runVolumeRestore } from '../backups/volume-restore.ts';

export interface RecoverFlags {
  readonly to: string;
  readonly from: 'backup' | 'stale' | 'empty';
  readonly snapshot?: string;
  readonly at?: string;
  readonly alone?: boolean;
  readonly yes?: boolean;
}

interface HomeRequest {
  readonly name: string;
  readonly node: string;
  readonly yes: boolean | undefined;
  /** Absent for `adopt`. */
  readonly from?: 'stale' | 'empty';
}

/** `volume adopt` */
export function runVolumeAdopt(
  context: CommandContext,
  request: Omit<HomeRequest, 'from'>,
  signal: AbortSignal,
): Promise<void> {
  return changeHome(context, request, signal);
}

/** `volume recover` */
export function runVolumeRecover(
  context: CommandContext,
  { name, flags }: { readonly name: string; readonly flags: RecoverFlags },
  signal: AbortSignal,
): Promise<void> {
  const { to, from, snapshot, yes } = flags;
  if (to === '') throw usageError('--to is empty: give the node that becomes the home');
  if (from === 'backup') return runVolumeRestore(context, { name, snapshot, flags }, signal);
  if ((snapshot ?? flags.at) !== undefined)
    throw usageError('--snapshot and --at need --from backup');
  return changeHome(context, { name, node: to, from, yes }, signal);
}

async function changeHome(
  context: CommandContext,
  { name, node, from, yes }: HomeRequest,
  signal: AbortSignal,
): Promise<void> {
  const send = (fields: { DryRun: true } | { Token: string }): Promise<HomeChange> => {
    const body = { Name: name, Node: node, ...fields };
    return from === undefined
      ? callRoute(context, 'POST /shoal/volumes/adopt', { body }, signal)
      : callRoute(
          context,
          'POST /shoal/volumes/recover',
          { body: { ...body, From: from } },
          signal,
        );
  };
  const plan = await send({ DryRun: true });
  const consequences = homeConsequences(plan, { from, nowMs: context.clock.wallMs() });
  const names = [name, ...(plan.With ?? []).map(({ Name }) => Name)].join(', ');
  const question = `Make ${plan.Node} the home of ${names}?`;
  await confirm(context, { consequences, question, yes }, signal);
  await send({ Token: plan.Token });
  context.out(`${printable(`${plan.Node} is the home of ${names}`)}\n`);
}
