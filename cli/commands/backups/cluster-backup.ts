import type { BackupStatus } from '../../../proto/http/volume-backups.ts';
import { renderBackupCheck } from './render/backup-checks.ts';
import { printable } from '../../render/text.ts';
import { shortSnapshot } from './render/volume-backups.ts';
import { CliError, type CommandContext } from '../context.ts';
import { callRoute } from '../shoal-api.ts';
import { checkWith, type Observation, waitFor } from '../waiter.ts';

/** `backup --now` */
export async function runClusterBackup(
  context: CommandContext,
  signal: AbortSignal,
): Promise<void> {
  const trouble = await backUp(context, { quick: false }, signal);
  if (trouble !== '') throw new CliError(trouble);
  context.out('It holds no volumes: "shoal volume backup NAME" backs up one.\n');
}

/** Waits until the stored state is as new as a volume's backup. That backup counts even if this one fails. */
export async function catchUpState(context: CommandContext, signal: AbortSignal): Promise<void> {
  const trouble = await backUp(context, { quick: true }, signal);
  if (trouble !== '')
    context.err(
      `WARNING: ${trouble}\nA restore of the cluster would lack recent changes: remove the cause, then run "shoal backup --now".\n`,
    );
}

/** Returns what went wrong, or no text. `quick` accepts a backup that had already begun, and does not read all images back. */
async function backUp(
  context: CommandContext,
  query: { readonly quick: boolean },
  signal: AbortSignal,
): Promise<string> {
  const { Requested } = await callRoute(context, 'POST /shoal/backup/cluster', { query }, signal);
  const observe = async (): Promise<Observation<BackupStatus>> => {
    const status = await callRoute(context, 'GET /shoal/backup/cluster', {}, signal);
    const lines = new Map([['cluster', 'the cluster: backing up']]);
    const suffices = query.quick && status.StateBehind === false;
    return { lines, result: status.Served >= Requested || suffices ? status : undefined };
  };
  const {
    Failed,
    Last,
    Verification,
    Unread,
    Error: error,
  } = await waitFor(
    context,
    { observe, advice: () => checkWith('volume repository show') },
    signal,
  );
  if (Failed || Last === undefined) return printable(`the backup of the cluster failed: ${error}`);
  if (error !== '') return printable(`the backup of the cluster is incomplete: ${error}`);
  context.out(
    `Stored snapshot ${printable(shortSnapshot(Last.Snapshot))} of the cluster's state, with its file trees and pushed images.\n`,
  );
  context.err(renderBackupCheck({ Verification, Unread: Unread && !query.quick }, '--cluster'));
  return '';
}
