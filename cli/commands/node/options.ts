import type { InspectFlags } from '../inspect.ts';
import type { NodeLsFlags } from './ls.ts';
import type { NodeRoleName, NodeUpdateFlags } from './update.ts';
import type { RebalanceFlags } from './rebalance.ts';
import type { ServicePsFlags } from '../service/ps.ts';
import type { CliCommand, RunBody } from '../../verbs.ts';

/** Adds the verbs about nodes. */
export function addNodeVerbs(program: CliCommand, run: RunBody): void {
  program.group('node', 'manage nodes', (node) => {
    addListing(node, run);
    addUpdate(node, run);
    addDrain(node, run);
    addKeep(node, run);
    addRoleChange(
      node.command('promote').description('promote workers to managers'),
      'manager',
      run,
    );
    addRoleChange(node.command('demote').description('demote managers to workers'), 'worker', run);
    addRemove(node, run);
  });
  addRebalance(program, run);
}

function addListing(node: CliCommand, run: RunBody): void {
  node
    .listCommand('list nodes')
    .option('-q, --quiet', 'print ids only')
    .listOptions()
    .action(async (flags: NodeLsFlags) => {
      const { runNodeLs } = await import('./ls.ts');
      await run((context, signal) => runNodeLs(context, flags, signal));
    });
  node
    .command('inspect')
    .description('show the details of nodes, as JSON unless --pretty')
    .argument('<node...>', 'host names or ids; self is this node')
    .option('--pretty', 'print human-readable text')
    .inspectOptions('print JSON, which is the default')
    .action(async (nodes: string[], flags: InspectFlags) => {
      const { runNodeInspect } = await import('./inspect.ts');
      await run((context, signal) => runNodeInspect(context, { nodes, flags }, signal));
    });
  node
    .command('ps')
    .description('list the tasks of nodes')
    .argument('[node...]', 'host names or ids (default: this node)')
    .taskListOptions()
    .action(async (nodes: string[], flags: ServicePsFlags) => {
      const { runNodePs } = await import('./ps.ts');
      await run((context, signal) => runNodePs(context, { nodes, flags }, signal));
    });
  node
    .command('df')
    .description('show what uses the disks of nodes, and what can be freed')
    .argument('[node...]', 'host names or ids (default: all nodes)')
    .jsonOption()
    .action(async (nodes: string[], flags: { json?: boolean }) => {
      const { runNodeDf } = await import('./df.ts');
      await run((context, signal) => runNodeDf(context, { nodes, ...flags }, signal));
    });
}

function addUpdate(group: CliCommand, run: RunBody): void {
  const states = ['active', 'pause', 'drain'];
  group
    .command('update')
    .description('change the availability, role or labels of a node')
    .argument('<node>', 'host name or id; self is this node')
    .choiceOption('--availability <state>', 'whether the node takes tasks', states)
    .choiceOption('--role <role>', 'role of the node', ['worker', 'manager'])
    .repeatableOption('--label-add <key=value>', 'add or change: label of the node (repeatable)')
    .repeatableOption('--label-rm <key>', 'remove: label of the node (repeatable)')
    .action(async (node: string, flags: NodeUpdateFlags) => {
      const { runNodeUpdate } = await import('./update.ts');
      await run((context, signal) => runNodeUpdate(context, { node, flags }, signal));
    });
}

function addDrain(group: CliCommand, run: RunBody): void {
  group
    .command('drain')
    .description('move the tasks and volumes of a node to other nodes, and give it no new ones')
    .argument('<node>', 'host name or id; self is this node')
    .option('--wait', 'show progress until the volumes have moved and the replacements run')
    .option(
      '--keep-volumes',
      'move no volume: its tasks stop and wait for the node, as for a reboot',
    )
    .action(async (node: string, flags: { wait?: boolean; keepVolumes?: boolean }) => {
      const { runNodeDrain } = await import('./drain.ts');
      await run((context, signal) => runNodeDrain(context, { node, flags }, signal));
    });
}

function addKeep(group: CliCommand, run: RunBody): void {
  group
    .command('keep')
    .description('choose the machine that runs as a node, when a snapshot has made two')
    .argument('<node>', 'host name or id; self is this node')
    .argument('<machine>', 'address or id of the machine, from "shoal status"')
    .yesOption()
    .action(async (node: string, machine: string, flags: { yes?: boolean }) => {
      const { runNodeKeep } = await import('./keep.ts');
      await run((context, signal) => runNodeKeep(context, { node, machine, flags }, signal));
    });
}

function addRebalance(program: CliCommand, run: RunBody): void {
  program
    .command('rebalance')
    .description('move tasks, start-first, until they are spread evenly over the nodes')
    .argument('[service...]', 'names or ids (default: all services)')
    .option('--dry-run', 'print the plan and move nothing')
    .option('-d, --detach', 'do not wait for the moves')
    .jsonOption('print the plan as JSON')
    .action(async (services: string[], flags: RebalanceFlags) => {
      const { runRebalance } = await import('./rebalance.ts');
      await run((context, signal) => runRebalance(context, { services, flags }, signal));
    });
}

function addRoleChange(verb: CliCommand, role: NodeRoleName, run: RunBody): void {
  verb.argument('<node...>', 'host names or ids').action(async (nodes: string[]) => {
    const { runNodeRole } = await import('./update.ts');
    await run((context, signal) => runNodeRole(context, { nodes, role }, signal));
  });
}

function addRemove(node: CliCommand, run: RunBody): void {
  node
    .removeCommand('remove workers that are down from the swarm')
    .argument('<node...>', 'host names or ids')
    .option('-f, --force', 'remove a worker even if it is ready')
    .action(async (refs: string[], flags: { force?: boolean }) => {
      const { runRemove } = await import('../remove.ts');
      const query = flags.force === true ? { force: 'true' } : {};
      await run((context, signal) => runRemove(context, { path: '/nodes', refs, query }, signal));
    });
}
