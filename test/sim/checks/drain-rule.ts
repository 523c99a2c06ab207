import { asId } from '../../../common/pure/ids.ts';
import type { TaskRow } from '../../../manager/store/rows.ts';
import type { StoreView } from '../../../manager/store/view.ts';
import { PublishMode } from '../../../proto/gen/specs.ts';
import { TaskState } from '../../../proto/gen/objects.ts';
import { taskIdOf } from '../machines/container-hosts.ts';
import type { SimNode } from '../machines/sim-node.ts';
import type { World } from '../world.ts';
import { withoutPrefix } from './holders.ts';
import { isStopped } from '../../../manager/store/replicas.ts';

/** The drain barrier is checked only after this many virtual milliseconds without a fault. */
const calmMs = 15_000;
/**
 * The highest message or disk latency, in milliseconds, at which the drain barrier is checked.
 * Slower nodes may miss its timeout.
 */
const quickMs = 5;

/**
 * Checks the drain barrier: no container is stopped while any node's proxy or VIP still sends it
 * new connections. The barrier does not wait for a node that is down, partitioned or slow, so the
 * check runs only after a long period without faults.
 */
export function checkStop(world: World, node: SimNode, container: string, calmForMs: number): void {
  const { options, manager } = world;
  const isQuick = options.linkMs <= quickMs && options.diskMs <= quickMs;
  const isCalm = isQuick && options.linkBreaks === 0 && calmForMs > calmMs;
  if (!isCalm || manager === undefined) return;
  const found = node.engine
    .containers()
    .find(({ id, name }) => id === container || name === container);
  if (found?.status !== 'running' || node.nodeId === '') return;
  const task = manager.view.task(asId<'task'>(taskIdOf(found)));
  if (task === undefined || task.desiredState <= TaskState.running) return;
  if (task.reportedState !== TaskState.running) return;
  // `compose stop` passes no barrier, because it leaves no backend to switch to.
  const service = manager.view.service(task.serviceId);
  if (service !== undefined && isStopped(service.current.spec)) return;
  if (!world.nodes.every((one) => isWell(world, one))) return;
  checkVips(world, manager.view, task);
  const ports = manager.view.service(task.serviceId)?.endpoint?.ports ?? [];
  if (!ports.some(({ publishMode }) => publishMode === PublishMode.ingress)) return;
  world.seen.add('stop came after all proxies had switched');
  for (const { name, daemon } of world.nodes) {
    if (daemon?.endpoints?.has(task.id) !== true) continue;
    world.fail('N4', `task ${task.id} is stopped while ${name} still sends connections to it`);
  }
}

function checkVips(world: World, view: StoreView, task: TaskRow): void {
  // Skip addresses on removed networks, because their subnets may be in use again.
  const addresses = task.addresses
    .filter(({ networkId }) => view.network(asId(networkId))?.spec.ingress === false)
    .map(({ address }) => withoutPrefix(address));
  const vips = view.service(task.serviceId)?.endpoint?.virtualIps ?? [];
  const hadVip = task.addresses.some(({ networkId }) =>
    vips.some((vip) => vip.networkId === networkId),
  );
  if (addresses.length > 0 && hadVip) world.seen.add('stop came after all VIPs had switched');
  for (const { name, kernel } of world.nodes) {
    if (
      kernel.nftables
        .elements('backends')
        .values()
        .some((one) => addresses.includes(one))
    )
      world.fail('N4', `task ${task.id} is stopped while a VIP on ${name} still leads to it`);
  }
}

function isWell(world: World, node: SimNode): boolean {
  const { isOn, daemon, link, proxy } = node;
  const isUp = isOn && daemon !== undefined && !daemon.life.isPaused && !link.isCut;
  const upMs = world.clock.nowMs() - node.bootedAtMs;
  return isUp && upMs > calmMs && proxy.proxy !== undefined && daemon.agent?.hasSession === true;
}
