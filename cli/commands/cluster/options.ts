import { addLocationOptions } from '../backups/options.ts';
import type { ClusterPorts } from './ports.ts';
import type { RollFlags, RollRequest } from './roll.ts';
import type { UpFlags } from './up.ts';
import { type CommandContext, usageError } from '../context.ts';
import {
  defaultContext,
  hasLocalDaemon,
  readContexts,
  resolveEndpoint,
  type Target,
} from '../../platform/contexts.ts';
import { readVariable } from '../../platform/input.ts';
import type { CliCommand, RunBody } from '../../verbs.ts';

type ClusterBody = (
  context: CommandContext,
  ports: ClusterPorts,
  signal: AbortSignal,
) => Promise<void>;

const packageHelp = "Shoal's .deb to install, instead of building one (repeatable)";

/** Adds the verbs that work on whole machines over ssh. */
export function addClusterVerbs(program: CliCommand, run: RunBody): void {
  program
    .command('cluster')
    .description('name the cluster, and set up and maintain its machines over ssh')
    .fillLazily((cluster) => {
      addUp(cluster, run);
      addRm(cluster, run);
      addRolls(cluster, run);
      cluster
        .command('rename')
        .description('give the cluster a name, or another one')
        .argument('<name>', 'the new name')
        .action(async (name: string) => {
          const { runClusterRename } = await import('./rename.ts');
          await run((context, signal) => runClusterRename(context, name, signal));
        });
    });
}

/** Runs a verb with the `ClusterPorts`. @param packageFiles the values of `--package` */
async function runOverSsh(
  run: RunBody,
  packageFiles: readonly string[] | undefined,
  body: ClusterBody,
): Promise<void> {
  const { openSsh } = await import('./platform/ssh.ts');
  const { openPackages } = await import('./platform/shoal-packages.ts');
  const { openSettings } = await import('./platform/cluster-settings.ts');
  const { ownRun } = await import('./platform/own-run.ts');
  await run(async (context, signal) => {
    const packages = await openPackages(packageFiles ?? [], signal);
    const { terminal, readSecret } = context;
    using ssh = openSsh(undefined, terminal.isInteractive() ? { readSecret, signal } : undefined);
    using settings = openSettings(context.err);
    try {
      await body(context, { ssh, packages, settings, ownRun: ownRun() }, signal);
    } finally {
      await settings.refreshContexts(signal);
    }
  });
}

function addUp(cluster: CliCommand, run: RunBody): void {
  const up = cluster
    .command('up')
    .description('make a cluster of machines, or add machines to one')
    .argument('<host...>', 'ssh destinations, as [USER@]HOST[:PORT]; the first become managers')
    .option(
      '--context <name>',
      "context to save, or whose cluster gets the hosts (default: --name, or the first host's name)",
    )
    .option('--name <name>', "name of a new cluster (default: the context's)")
    .option('--managers <count>', 'number of managers (default: 1; 3 from 3 nodes; 5 from 20)')
    .repeatableOption(
      '--node-subnet <cidr>',
      'subnet of the addresses that nodes use among themselves (repeatable; default: a private one that all share)',
    )
    .repeatableOption(
      '--advertise-addr <host=address>',
      'address at which the other nodes reach a host (repeatable; default: one that passes the test)',
    )
    .option('--no-address-test', 'use the addresses without testing them between the hosts')
    .option('--api', 'serve the remote API on port 2376 of all managers, also of later ones')
    .option('--no-api', 'turn that off again, and close the port')
    .option('--no-encrypt', 'do not encrypt the traffic between the nodes of a new cluster')
    .repeatableOption('--package <file>', packageHelp)
    .option('--restore <location>', 'bring back a lost cluster from its backup location');
  addLocationOptions(up)
    .option('--plan', 'check the hosts and print the plan, and change nothing')
    .option('--dry-run', 'the same as --plan')
    .yesOption()
    .action(async (hosts: string[], own: UpFlags & { readonly package?: readonly string[] }) => {
      const target = cluster.optsWithGlobals<Target>();
      if (target.host !== undefined)
        throw usageError('"cluster up" does not take --host; name the cluster with --context');
      const flags = { ...own, context: own.context ?? target.context ?? own.name };
      const { runClusterUp } = await import('./up.ts');
      await runOverSsh(run, own.package, (context, ports, signal) =>
        runClusterUp(
          context,
          ports,
          { hosts, flags: { ...flags, currentContext: currentContext() } },
          signal,
        ),
      );
    });
}

/** Undefined for the default context on a machine without a daemon. */
function currentContext(): string | undefined {
  const name = readVariable('SHOAL_CONTEXT')?.trim() || readContexts().current;
  return name !== defaultContext || hasLocalDaemon() ? name : undefined;
}

function requestOf(cluster: CliCommand, hosts: readonly string[], flags: RollFlags): RollRequest {
  const { host } = resolveEndpoint(cluster.optsWithGlobals<Target>());
  return { hosts, flags, entry: /^ssh:\/\/([^/]+)/.exec(host)?.[1] };
}

function addRm(cluster: CliCommand, run: RunBody): void {
  cluster
    .removeCommand(
      "move a machine's tasks and data away, and take it out of the cluster; it may be dead",
    )
    .argument('<host>', 'ssh destination, host name, address or node id')
    .option('--abandon-data', 'continue although the only copy of a volume or an image cannot move')
    .option('--ssh-user <user>', "user for the nodes' addresses (default: that of the context)")
    .option('--timeout <duration>', 'limit of each wait, except for moving data', '10m')
    .option('--plan', 'check the node and print the plan, and change nothing')
    .yesOption()
    .action(async (host: string, flags: RollFlags) => {
      const { runClusterRm } = await import('./rm.ts');
      await runOverSsh(run, [], (context, ports, signal) =>
        runClusterRm(context, ports, requestOf(cluster, [host], flags), signal),
      );
    });
}

/** Adds `upgrade` and `reboot`, which take one node at a time. */
function addRolls(cluster: CliCommand, run: RunBody): void {
  const add = (name: string, description: string): CliCommand =>
    cluster
      .command(name)
      .description(description)
      .argument(
        '[host...]',
        'ssh destinations of nodes that "cluster up" has not recorded (default: their addresses)',
      )
      .repeatableOption('--node <node>', 'take only this node (repeatable)')
      .repeatableOption('--skip <node>', 'leave this node out (repeatable)')
      .option(
        '--ssh-user <user>',
        "user for the nodes' addresses (default: that of the first host or the context)",
      )
      .option('--timeout <duration>', 'limit of each wait for a node or its tasks', '10m')
      .option('--plan', 'check the nodes and print the plan, and change nothing')
      .yesOption();
  add('upgrade', 'install this version on the managers and then the workers, one at a time')
    .repeatableOption('--package <file>', packageHelp)
    .action(
      async (hosts: string[], flags: RollFlags & { readonly package?: readonly string[] }) => {
        const { runClusterUpgrade } = await import('./upgrade.ts');
        await runOverSsh(run, flags.package, (context, ports, signal) =>
          runClusterUpgrade(context, ports, requestOf(cluster, hosts, flags), signal),
        );
      },
    );
  add('reboot', 'drain, reboot and reactivate the nodes, one at a time')
    .option(
      '--drain-delay <duration>',
      'least time from a drain to the reboot, for load balancers (default: 35s with a route and several nodes)',
    )
    .action(async (hosts: string[], flags: RollFlags) => {
      const { runClusterReboot } = await import('./reboot.ts');
      await runOverSsh(run, [], (context, ports, signal) =>
        runClusterReboot(context, ports, requestOf(cluster, hosts, flags), signal),
      );
    });
}
