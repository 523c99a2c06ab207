import { type Command, Option } from 'commander';

import type { ClusterPorts } from './commands/cluster/ports.ts';
import type { UpFlags } from './commands/cluster/up.ts';
import { type CommandContext, usageError } from './commands/context.ts';
import type { Target } from './contexts.ts';
import { collect, type RunBody, type VerbPorts, yesOption } from './verbs.ts';

type ClusterBody = (
  context: CommandContext,
  ports: ClusterPorts,
  signal: AbortSignal,
) => Promise<void>;

/** Adds the verbs that work on whole machines over ssh. */
export function addClusterVerbs(program: Command, { run, lazy }: VerbPorts): void {
  const cluster = program.command('cluster').description('set up and maintain machines over ssh');
  lazy.add(program, cluster, () => {
    addUp(cluster, run);
  });
}

function packageOption(): Option {
  const description = "Shoal's .deb for hosts of another architecture (repeatable)";
  return new Option('--package <file>', description).argParser(collect);
}

/** Runs a verb with the `ClusterPorts`. @param packageFiles the values of `--package` */
async function runOverSsh(
  run: RunBody,
  packageFiles: readonly string[] | undefined,
  body: ClusterBody,
): Promise<void> {
  const { openSsh } = await import('./ssh.ts');
  const { openPackages } = await import('./shoal-packages.ts');
  const { openSettings } = await import('./cluster-settings.ts');
  await run(async (context, signal) => {
    const packages = await openPackages(packageFiles ?? [], signal);
    using ssh = openSsh();
    using settings = openSettings();
    await body(context, { ssh, packages, settings }, signal);
  });
}

function addUp(cluster: Command, run: RunBody): void {
  cluster
    .command('up')
    .description('make a cluster of machines, or add machines to one')
    .argument('<host...>', 'ssh destinations, as [USER@]HOST[:PORT]; the first become managers')
    .option(
      '--context <name>',
      "context to save, or whose cluster gets the hosts (default: the first host's name)",
    )
    .option('--managers <count>', 'number of managers (default: 1; 3 from 3 nodes; 5 from 20)')
    .option(
      '--node-subnet <cidr>',
      'subnet of the addresses that nodes use among themselves (repeatable; default: a private one that all share)',
      collect,
    )
    .addOption(packageOption())
    .option('--plan', 'check the hosts and print the plan, and change nothing')
    .addOption(yesOption())
    .action(async (hosts: string[], own: UpFlags & { readonly package?: readonly string[] }) => {
      const target = cluster.optsWithGlobals<Target>();
      if (target.host !== undefined)
        throw usageError('"cluster up" does not take --host; name the cluster with --context');
      const flags = { ...own, context: own.context ?? target.context };
      const { runClusterUp } = await import('./commands/cluster/up.ts');
      await runOverSsh(run, own.package, (context, ports, signal) =>
        runClusterUp(context, ports, { hosts, flags }, signal),
      );
    });
}
