import type { EngineVolumeClient } from '../../common/platform/engine/volume-client.ts';
import type { Clock } from '../../common/ports/clock.ts';
import type { Commands } from '../../common/ports/commands.ts';
import type { ContainerSummary, EngineApi } from '../../common/ports/engine-api.ts';
import type { Log } from '../../common/ports/log.ts';
import { isShoalError } from '../../common/pure/errors.ts';
import type { NodeId } from '../../common/pure/ids.ts';
import { removeAddresses } from '../../worker/floating/address-tools.ts';
import { NodeFloatingHost } from '../../worker/floating/host/node-floating-host.ts';
import { Bridges } from '../../worker/network/bridges.ts';
import { WireGuardDevices } from '../../worker/network/encryption/wireguard-devices.ts';
import { FirewallTools } from '../../worker/network/firewall/firewall-tools.ts';
import { PlainFirewall } from '../../worker/network/firewall/plain-firewall.ts';
import { removeKernelState } from '../../worker/network/kernel-removal.ts';
import { KernelTools } from '../../worker/network/kernel-tools.ts';
import { probeOverlay } from '../../worker/network/probe.ts';
import { releaseCopies } from '../../worker/standby/platform/release.ts';
import { mayLeaveVolumes } from '../../worker/task/image-volumes.ts';
import { EngineVolumeHost } from '../../worker/volumes/platform/engine-volume-host.ts';
import { EngineTreeHost } from '../../worker/volumes/platform/trees/engine-tree-host.ts';
import type { Disk } from '../../common/ports/disk.ts';
import { isKeptName, taskLabels } from '../../common/pure/docker/task-labels.ts';
import { stopGraceMs } from '../../worker/agent/assignment-facts.ts';
import { Journal } from '../../worker/journal/journal.ts';
import { leaveCopies } from './left-copies.ts';
import { deadlines } from '../deadlines.ts';

interface SweepParts {
  readonly engine: EngineApi & { readonly volumes?: EngineVolumeClient };
  readonly paths: { readonly worker: string };
  readonly clock: Clock;
  readonly commands: Commands;
  readonly log: Log;
}

/**
 * Removes what the swarm created on this node: containers (by label), then cached files and networks, then kernel
 * state. A container that the engine refuses to remove is logged.
 * @returns a sentence for each kept container and each copy of a standby volume, which stay
 * @throws ShoalError `engineUnavailable` if the engine goes down, `unavailable` if a command fails;
 *   a later sweep removes the rest
 */
export async function sweepNode(
  parts: SweepParts,
  nodeId: NodeId,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const { engine, commands, log } = parts;
  await removeAddresses({ ...parts, host: new NodeFloatingHost(nodeId) }, [], signal);
  const containers = await containersOf(engine, nodeId, signal);
  const ofTasks = containers.filter(({ Names }) => !Names.some(isKeptName));
  await Promise.all(ofTasks.map((container) => removeContainer(engine, container, log, signal)));
  // Before the tunnels go, through which the unmount writes.
  if (engine.volumes !== undefined) await releaseCopies(signal);
  await removeCachedTrees(parts, signal);
  await new Bridges(engine, nodeId).removeAll(signal);
  try {
    await new WireGuardDevices(commands, nodeId).remove(signal);
    await removeKernelState(new KernelTools(commands), nodeId, signal);
    await closeFirewall(parts, signal);
  } catch (error) {
    // Ignore the failure on a node that lacks root or the network tools: it never created kernel
    // state.
    if (!isShoalError(error) || (await probeOverlay(commands, signal)) === '') throw error;
  }
  const kept = containers
    .flatMap(({ Names }) => Names.filter(isKeptName))
    .map((name) => `a replaced container stays: remove it with "docker rm ${name.slice(1)}"`);
  return [...kept, ...(engine.volumes ? await leaveCopies(engine.volumes, log, signal) : [])];
}

/**
 * Withdraws a machine that does not hold its node. Its floating addresses and WireGuard devices
 * would take the holder's traffic. Containers and volumes stay, in case an admin chooses this machine.
 * @throws ShoalError as `sweepNode`
 */
export async function standDown(
  parts: SweepParts & { readonly disk: Disk },
  { nodeId, stopsTasks }: { readonly nodeId: NodeId; readonly stopsTasks: boolean },
  signal: AbortSignal,
): Promise<void> {
  const { engine, commands } = parts;
  await removeAddresses({ ...parts, host: new NodeFloatingHost(nodeId) }, [], signal);
  if ((await probeOverlay(commands, signal)) === '')
    await new WireGuardDevices(commands, nodeId).remove(signal);
  if (!stopsTasks) return;
  const containers = await containersOf(engine, nodeId, signal);
  await using journal = await Journal.open(parts.disk, `${parts.paths.worker}/journal`, parts.log);
  const stops = containers.map(({ Id, Labels }) => {
    const task = journal.content.assignments.get(Labels[taskLabels.taskId] ?? '');
    const graceMs = task === undefined ? deadlines.leaveStopMs : stopGraceMs(task);
    return engine.stopContainer(Id, Math.ceil(graceMs / 1000), signal);
  });
  await Promise.all(stops);
  await releaseCopies(signal);
}

function containersOf(
  engine: EngineApi,
  nodeId: NodeId,
  signal: AbortSignal,
): Promise<readonly ContainerSummary[]> {
  return engine.listContainers({ label: [`com.docker.swarm.node.id=${nodeId}`] }, signal);
}

/** A broken firewall does not keep the node from leaving. */
async function closeFirewall({ commands, log }: SweepParts, signal: AbortSignal): Promise<void> {
  // A table that is still there belongs to another node in this namespace, which needs the rules.
  if (await new KernelTools(commands).hasTable(signal)) return;
  const tools = new FirewallTools(commands);
  try {
    await tools.writeUfw(undefined, signal);
    await tools.writeFirewalld(undefined, signal);
    await new PlainFirewall(commands).write(undefined, signal);
  } catch (error) {
    if (!isShoalError(error) || signal.aborted) throw error;
    log.at('warn', "cannot remove Shoal's rules from the host firewall", { error });
  }
}

async function removeCachedTrees(
  { engine, paths, clock, log }: SweepParts,
  signal: AbortSignal,
): Promise<void> {
  const { volumes } = engine;
  if (volumes === undefined) return;
  const host = new EngineVolumeHost({ engine, volumes, clock });
  const mounted = async (): Promise<readonly string[]> =>
    (await host.users(signal)).flatMap(({ mounts }) => mounts);
  try {
    await new EngineTreeHost({ volumes, fallback: `${paths.worker}/trees`, clock }).sweep(
      mounted,
      0,
      signal,
    );
  } catch (error) {
    if (!isShoalError(error) || error.code === 'engineUnavailable') throw error;
    log.at('warn', 'cannot remove unused file trees', { error });
  }
}

async function removeContainer(
  engine: EngineApi,
  { Id: id, Labels }: ContainerSummary,
  log: Log,
  signal: AbortSignal,
): Promise<void> {
  try {
    await engine.removeContainer(id, { force: true, volumes: !mayLeaveVolumes(Labels) }, signal);
  } catch (error) {
    if (!isShoalError(error) || error.code === 'engineUnavailable') throw error;
    if (error.code !== 'notFound')
      log.at('warn', 'cannot remove a task container', { containerId: id, error });
  }
}
