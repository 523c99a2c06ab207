import { printable } from '../../render/text.ts';
import { callRoute } from '../shoal-api.ts';
import { CliError, type CommandContext } from '../context.ts';
import { leaveWarnings } from '../swarm/leave.ts';
import { changeNode } from '../node/update.ts';
import { reasonOf } from '../outage.ts';
import { apiPath, getNode, unlessNotFound } from '../resources.ts';
import { lastLine, parseDestination } from '../ssh-port.ts';
import { askInfo, orFailure } from './node-hosts.ts';
import type { ClusterPorts } from './ports.ts';
import { askLosses, Evacuation } from './rm-evacuate.ts';
import { surveyRemoval } from './rm-hosts.ts';
import { dataCauses, type RemovalPlan, renderRemoval, whyIndispensable } from './rm-plan.ts';
import { findTarget } from './rm-target.ts';
import { readRollNode, type RollNode } from './roll-nodes.ts';
import { refuse, Roll, type RollRequest } from './roll.ts';
import { onEach } from './survey.ts';

/** `cluster rm`: takes the first of the request's hosts out of the cluster. The node's entry goes last, so a later run finds what is left to do. */
export async function runClusterRm(
  context: CommandContext,
  ports: ClusterPorts,
  request: RollRequest,
  signal: AbortSignal,
): Promise<void> {
  const [ref = ''] = request.hosts;
  parseDestination(ref);
  await Roll.run(
    context,
    ports,
    { ...request, hosts: [], verb: `rm ${ref}`, signal },
    async (roll) => {
      const plan = await planRemoval(roll, ref, request.flags.abandonData === true);
      const { node, others } = plan;
      if (!(await roll.approve(renderRemoval(plan), { all: others, todo: [] }))) return;
      let undo = plan.isAlive
        ? `, or keep the node with: shoal node update --availability active ${node.id}`
        : '';
      const work = async (): Promise<void> => {
        const evacuation = new Evacuation(roll, plan);
        if (plan.isAlive) await evacuation.run();
        await evacuation.check();
        undo = '';
        await demote(roll, plan);
        await leave(roll, plan);
        await closeFirewalls(roll, plan);
        await forget(roll, plan);
      };
      await roll.step(
        node,
        work,
        async () => `Run "shoal cluster rm ${node.id}" to continue${undo}`,
      );
      context.out(`${printable(node.name)} removed\n`);
    },
  );
}

async function planRemoval(roll: Roll, ref: string, abandons: boolean): Promise<RemovalPlan> {
  const all = await roll.nodes();
  const found = await findTarget(roll, all, ref);
  const others = all.filter((one) => one !== found);
  const why = whyIndispensable(found, others);
  if (why !== undefined) refuse([printable(why)]);
  const hosts = await surveyRemoval(roll, { node: found, others, ref });
  const { own } = hosts;
  // A machine that has just died counts as down by the time that ssh gives up.
  const node = await reread(roll, found);
  const isAlive = node.state === 'ready' && (own instanceof CliError || own.hasIdentity);
  const losses = await askLosses(roll, node);
  const addresses = await callRoute(roll.context, 'GET /shoal/addresses', {}, roll.signal);
  const plan = { node, others, isAlive, hosts, losses, addresses, abandons };
  const hasOtherManager =
    roll.hosts.link.firstId !== node.id ||
    others.some((one) => one.manager !== undefined && roll.hosts.known(one) !== undefined);
  refuse([
    ...(isAlive && own instanceof CliError ? [reasonOf(own)] : []),
    ...(hasOtherManager
      ? []
      : [
          'ssh reaches no other manager, which must finish the removal. Give --ssh-user, or name one with --host',
        ]),
    ...dataCauses(plan),
  ]);
  return plan;
}

async function reread({ context, signal }: Roll, { id }: RollNode): Promise<RollNode> {
  return readRollNode(await getNode(context, id, signal));
}

/** The managers refuse a demotion that would cost their quorum, and a leader first hands over. */
async function demote(roll: Roll, { node, isAlive, hosts: { own } }: RemovalPlan): Promise<void> {
  const now = await roll.persist(() => reread(roll, node));
  if (!isAlive && now.state === 'ready' && (own instanceof CliError || own.hasIdentity))
    throw new CliError('the node is up again, so it must be drained first');
  if (now.manager === undefined) return;
  await roll.checkLock();
  roll.say(node, 'demoting');
  await roll.persist(() =>
    changeNode(roll.context, { node: node.id, edit: () => ({ Role: 'worker' }) }, roll.signal),
  );
  await roll.until(async () => (await reread(roll, node)).manager && 'it is still a manager');
}

async function leave(roll: Roll, { node, isAlive, hosts: { own } }: RemovalPlan): Promise<void> {
  if (own instanceof CliError || !own.hasIdentity) return;
  const api = roll.ports.ssh.api(own.destination);
  const ask = async (): Promise<void> => {
    if ((await askInfo(api, roll.signal)).nodeId !== node.id) return;
    // The node may not have learnt of its demotion yet.
    const reply = await api.call(
      { method: 'POST', path: '/swarm/leave', query: { force: 'true' }, isSlow: true },
      roll.signal,
    );
    for (const line of leaveWarnings(reply)) roll.say(node, line);
  };
  await roll.checkLock();
  roll.say(node, 'leaving');
  // A node whose engine is broken cannot leave, and must still be removable.
  const failure = await (isAlive ? roll.persist(ask) : orFailure(ask()));
  if (failure instanceof CliError)
    roll.say(
      node,
      `WARNING: it cannot leave (${reasonOf(failure)}). Run "shoal leave --force" there`,
    );
}

async function closeFirewalls(roll: Roll, { hosts }: RemovalPlan): Promise<void> {
  await roll.checkLock();
  const { failures } = await onEach(hosts.firewalls, async ({ node, destination, commands }) => {
    const { code, stderr } = await roll.ports.ssh.run(
      destination,
      { script: commands.join(' &&\n') },
      roll.signal,
    );
    if (code !== 0) throw new CliError(`cannot remove firewall rules: ${lastLine(stderr)}`);
    roll.say(node, 'removed firewall rules');
  });
  if (failures.length > 0) throw new CliError(failures.join('\n'));
}

/** Removes the node from the cluster, and from the user's record. */
async function forget(roll: Roll, { node, hosts }: RemovalPlan): Promise<void> {
  // A node that has left still counts as ready for some seconds.
  const query = { force: String(!(hosts.own instanceof CliError)) };
  const request = { method: 'DELETE', path: apiPath('nodes', node.id), query } as const;
  await roll.persist(() => unlessNotFound(roll.context.api.call(request, roll.signal)));
  const { settings } = roll.ports;
  for (const [clusterId, record] of settings.records()) {
    const destinations = new Map(record.destinations);
    if (destinations.delete(node.id))
      await settings.saveRecord(clusterId, { ...record, destinations });
  }
}
