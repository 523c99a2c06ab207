import type { InspectFlags } from '../inspect.ts';
import type { NetworkLsFlags, NetworkPruneFlags } from './networks.ts';
import type { NetworkFlags } from '../service/spec/network-spec.ts';
import { addRemoveVerb, type CliCommand, type RunBody } from '../../verbs.ts';

/** Adds the verbs about networks. */
export function addNetworkVerbs(program: CliCommand, run: RunBody): void {
  program.group('network', 'manage networks', (network) => {
    addCreate(network, run);
    addReaders(network, run);
    addRemoveVerb(network, '/networks', run);
    addPrune(network, run);
  });
}

function addCreate(network: CliCommand, run: RunBody): void {
  network
    .command('create')
    .description('create a network')
    .argument('<name>', 'name of the network')
    .option('-d, --driver <driver>', 'network driver', 'overlay')
    .choiceOption('--scope <scope>', 'swarm lets services use a local driver', ['swarm', 'local'])
    .repeatableOption('--subnet <cidr>', 'such as 10.20.0.0/24 (default: from the address pool)')
    .repeatableOption('--gateway <address>', 'gateway inside --subnet (default: its first address)')
    .repeatableOption('--label <key=value>', 'label of the network (repeatable)')
    .repeatableOption(
      '-o, --opt <key=value>',
      'option of the driver, such as encrypted (repeatable)',
    )
    .option('--internal', 'allow no traffic to or from outside the network')
    .option('--attachable', 'let standalone containers connect')
    .option('--ingress', 'create the network for published ports; remove the old one first')
    .action(async (name: string, flags: NetworkFlags) => {
      const { runNetworkCreate } = await import('./networks.ts');
      await run((context, signal) => runNetworkCreate(context, { name, flags }, signal));
    });
}

function addReaders(network: CliCommand, run: RunBody): void {
  network
    .listCommand('list the networks of the swarm and of this node')
    .repeatableOption(
      '-f, --filter <key=value>',
      'filter by id, name, label, driver, scope or type (repeatable)',
    )
    .option('-q, --quiet', 'print ids only')
    .option('--no-trunc', 'print ids whole')
    .listOptions()
    .action(async (flags: NetworkLsFlags) => {
      const { runNetworkLs } = await import('./networks.ts');
      await run((context, signal) => runNetworkLs(context, flags, signal));
    });
  network
    .command('inspect')
    .description('show networks as JSON')
    .argument('<network...>', 'names or ids')
    .inspectOptions('print JSON, which is the default')
    .action(async (refs: string[], flags: InspectFlags) => {
      const { runNetworkInspect } = await import('./networks.ts');
      await run((context, signal) => runNetworkInspect(context, { refs, flags }, signal));
    });
}

function addPrune(network: CliCommand, run: RunBody): void {
  network
    .command('prune')
    .description('remove the networks that no service or container uses')
    .option('-f, --force', 'do not ask for confirmation')
    .repeatableOption('--filter <key=value>', 'filter by label or until (repeatable)')
    .action(async (flags: NetworkPruneFlags) => {
      const { runNetworkPrune } = await import('./networks.ts');
      await run((context, signal) => runNetworkPrune(context, flags, signal));
    });
}
