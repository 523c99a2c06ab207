import type { Clock } from '../../../common/ports/clock.ts';
import type { ServerCall } from '../../../common/ports/rpc.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import type { NodeId } from '../../../common/pure/ids.ts';
import { machineError, olderMachineId } from '../../../common/pure/cluster/machine-verdict.ts';
import { newMachine, type Machine } from '../../../proto/gen/objects.ts';
import type { ProposerPort } from '../../proposer/port.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { LivenessPort } from '../observed/port.ts';
import { judgeMachine, mayActAs } from './machine-rules.ts';
import type { StatusWriter } from './status-writer.ts';

/** A machine that is not admitted asks every few seconds. After this long a silence it counts as switched off. */
const presentMs = 60_000;
const sightingsMax = 1024;

export interface MachineGateParts {
  /** This manager's node. */
  readonly nodeId?: NodeId | undefined;
  readonly proposer: ProposerPort;
  readonly liveness: LivenessPort;
  readonly writer: StatusWriter;
  readonly clock: Clock;
  readonly hasSession: (nodeId: NodeId) => boolean;
}

/** Admits one machine for each node: gathers the evidence for `judgeMachine`, and stores its verdicts. */
export class MachineGate {
  readonly #parts: MachineGateParts;
  /** When each machine that was not admitted asked first and last, the longest silent first. */
  readonly #sightings = new Map<string, { readonly firstMs: number; readonly lastMs: number }>();

  constructor(parts: MachineGateParts) {
    this.#parts = parts;
  }

  /** @throws ShoalError of `machineError` unless the calling machine holds its node; as `StatusWriter.setMachines` */
  async admit(claim: Machine | undefined, { peer, signal }: ServerCall): Promise<void> {
    const { proposer, writer, hasSession } = this.#parts;
    const node = proposer.view.node(peer.nodeId);
    if (node === undefined) return;
    const machine = checked(claim, peer.host ?? node.status.address);
    const { refusal, next } = judgeMachine(node, machine, {
      hasSession: hasSession(node.id),
      hasOverlapped: this.#hasOverlapped(node.id, machine.id),
      isOwn: node.id === this.#parts.nodeId && peer.host === undefined,
      isPresent: (id) => this.isPresent(node.id, id),
    });
    if (refusal !== undefined) this.#sight(node.id, machine.id);
    else if (next !== undefined) this.#sightings.delete(keyOf(node.id, machine.id));
    try {
      if (next !== undefined) await writer.setMachines(node, next, signal);
    } catch (error) {
      // A manager's full disk must not leave the holder without a session.
      if (!isShoalError(error, 'tooBusy') || !isKnownHolder(node, machine)) throw error;
    }
    if (refusal !== undefined) throw machineError(refusal);
  }

  /** @throws ShoalError of `machineError` if the machine must not change its node's row */
  requireHolder(nodeId: NodeId, machineId: string): void {
    const { proposer, hasSession } = this.#parts;
    const node = proposer.view.node(nodeId);
    if (node !== undefined && !mayActAs(node, machineId || olderMachineId, hasSession(nodeId)))
      throw machineError('wait');
  }

  /** True if this manager has lately refused the machine. */
  isPresent(nodeId: NodeId, machineId: string): boolean {
    return this.#sinceMs(nodeId, machineId) !== undefined;
  }

  #sinceMs(nodeId: NodeId, machineId: string): number | undefined {
    const { firstMs, lastMs = -Infinity } = this.#sightings.get(keyOf(nodeId, machineId)) ?? {};
    return this.#parts.clock.nowMs() - lastMs < presentMs ? firstMs : undefined;
  }

  #hasOverlapped(nodeId: NodeId, machineId: string): boolean {
    const { liveness, hasSession } = this.#parts;
    const sinceMs = this.#sinceMs(nodeId, machineId);
    return sinceMs !== undefined && hasSession(nodeId) && liveness.hasBeatSince(nodeId, sinceMs);
  }

  #sight(nodeId: NodeId, machineId: string): void {
    const lastMs = this.#parts.clock.nowMs();
    const firstMs = this.#sinceMs(nodeId, machineId) ?? lastMs;
    const key = keyOf(nodeId, machineId);
    this.#sightings.delete(key);
    this.#sightings.set(key, { firstMs, lastMs });
    const [oldest = ''] = this.#sightings.keys();
    if (this.#sightings.size > sightingsMax) this.#sightings.delete(oldest);
  }
}

function keyOf(nodeId: NodeId, machineId: string): string {
  return `${nodeId} ${machineId}`;
}

function isKnownHolder({ machines }: NodeRow, { id }: Machine): boolean {
  return machines === undefined || machines.holder?.id === id;
}

/** The ids reach the commands that `status` advises. */
function checked(claim: Machine | undefined, address: string): Machine {
  if (claim === undefined) return newMachine({ id: olderMachineId, address });
  const { id, boot, hasRun } = claim;
  if (![id, boot].every((text) => /^[\da-z]{1,32}$/.test(text)))
    throw new ShoalError('invalidArgument', 'the id of the machine is not valid');
  return newMachine({ id, boot, hasRun, address });
}
