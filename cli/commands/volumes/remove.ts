import { counted } from '../../../common/pure/text/phrases.ts';
import type { CopyRemoval, PruneRequest } from '../../../proto/http/volumes.ts';
import { printable, printableLines } from '../../render/text.ts';
import { copyLine, keptLines, removalConsequences } from './render/volume-changes.ts';
import { confirm } from '../confirm.ts';
import { CliError, type CommandContext, usageError } from '../context.ts';
import { callRoute } from '../shoal-api.ts';

/** `volume rm` */
export async function runVolumeRm(
  context: CommandContext,
  {
    name,
    flags: { node, yes },
  }: { readonly name: string; readonly flags: { readonly node?: string; readonly yes?: boolean } },
  signal: AbortSignal,
): Promise<void> {
  if (node === '') throw usageError("--node is empty: give a node's host name or id");
  const route = 'POST /shoal/volumes/remove';
  const target = { Name: name, Node: node } as const;
  const plan = await callRoute(context, route, { body: { ...target, DryRun: true } }, signal);
  const consequences = removalConsequences(plan, {
    isWhole: node === undefined,
    nowMs: context.clock.wallMs(),
  });
  const question = node === undefined ? `Remove ${name}?` : `Remove ${name} on ${node}?`;
  await confirm(context, { consequences, question, yes }, signal);
  const body = { ...target, Token: plan.Token };
  const { Failed } = await callRoute(context, route, { body }, signal);
  context.out(`${printable(name)}\n`);
  checkNoneFailed(context, Failed);
}

/** `volume prune`. Each volume has its own request, because a removal may take most of a request's time. */
export async function runVolumePrune(
  context: CommandContext,
  { yes }: { readonly yes?: boolean },
  signal: AbortSignal,
): Promise<void> {
  const prune = (body: PruneRequest): Promise<CopyRemoval> =>
    callRoute(context, 'POST /shoal/volumes/prune', { body }, signal);
  const plan = await prune({ DryRun: true });
  const nowMs = context.clock.wallMs();
  const kept = keptLines(plan.Kept, nowMs);
  if (plan.Removed.length === 0) {
    context.err(printableLines([...kept, 'Nothing to prune.']));
    return;
  }
  const listed = plan.Removed.flatMap((copy) => [
    `  ${copyLine(copy, nowMs)}`,
    ...(copy.Checkpoints ?? []).map(
      ({ Stack, Before }) => `    with the checkpoint from before release ${Before} of ${Stack}`,
    ),
  ]);
  const names = new Set(plan.Removed.map(({ Volume }) => Volume));
  const question = `Prune ${counted(names.size, 'volume')}?`;
  const consequences = ['This deletes:', ...listed, ...kept];
  if (plan.Removed.some(({ State }) => State === 'replaced'))
    consequences.push('Those restores and data rollbacks can then no longer be undone.');
  await confirm(context, { consequences, question, yes }, signal);
  const failed = [];
  for (const name of names) {
    const { Removed, Kept, Failed } = await prune({ Names: [name] });
    for (const { Node, State } of Removed)
      context.out(
        `${printable(`${name} on ${Node}`)}${State === 'replaced' ? ' (replaced content)' : ''}\n`,
      );
    const planned = plan.Removed.filter(({ Volume }) => Volume === name).map(
      ({ NodeID }) => NodeID,
    );
    failed.push(...Failed, ...Kept.filter(({ NodeID }) => planned.includes(NodeID)));
  }
  checkNoneFailed(context, failed);
}

function checkNoneFailed({ clock }: CommandContext, failed: CopyRemoval['Failed']): void {
  if (failed.length === 0) return;
  const lines = failed.map((copy) => printable(`  ${copyLine(copy, clock.wallMs())}`));
  throw new CliError(['these copies were not removed:', ...lines].join('\n'));
}
