import { printable } from '../../render/text.ts';
import { CliError, type CommandContext } from '../context.ts';
import { readCluster } from './membership.ts';
import { orFailure } from './node-hosts.ts';
import type { ClusterPorts } from './ports.ts';
import type { Survey } from './survey.ts';

interface Choice {
  /** A survey without `--context` that has found no cluster. */
  readonly survey: Survey;
  readonly current: string;
  readonly yes: boolean;
}

/** Decides whether the hosts of `cluster up` are meant for the current context's cluster. A script gets a new cluster, with a warning. */
export async function meansCurrentCluster(
  context: CommandContext,
  { settings }: ClusterPorts,
  { survey, current, yes }: Choice,
  signal: AbortSignal,
): Promise<boolean> {
  const saved = settings.context(current);
  if (saved === undefined || survey.failures.length > 0) return false;
  const cluster = await orFailure(readCluster(saved.api, signal));
  if (cluster instanceof CliError) {
    // A remote cluster may merely be unreachable.
    if (saved.host.startsWith('unix:')) return false;
  } else {
    const recorded = settings.records().get(cluster.id)?.destinations;
    const isKnown = cluster.members.some(({ id, manager }) =>
      survey.hosts.some(
        ({ info, destination }) =>
          info?.nodeId === id || (manager !== undefined && recorded?.get(id) === destination),
      ),
    );
    if (isKnown) return true;
  }
  if (survey.hosts.some(({ hasIdentity }) => hasIdentity)) return false;
  const name = printable(current);
  if (yes || !context.terminal.isInteractive()) {
    context.err(
      `WARNING: this makes a second cluster beside that of the current context. To add the hosts to that one, give --context ${name}\n`,
    );
    return false;
  }
  for (;;) {
    context.err(
      `Add the hosts to the cluster of the current context "${name}"? "n" makes a new cluster. [Y/n] `,
    );
    const answer = (await context.readLine(signal)).trim();
    if (/^(?:y|yes|n|no|)$/i.test(answer)) return !/^n/i.test(answer);
  }
}
