import type { Clock } from '../../../common/ports/clock.ts';
import type { RpcChannel } from '../../../common/ports/rpc.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import { asId, type NodeId } from '../../../common/pure/ids.ts';
import { digestOf } from '../../../common/pure/images/image-reference.ts';
import { newReadOriginRequest, type ImageOrigin } from '../../../proto/gen/images.ts';
import { Table } from '../../../proto/gen/objects.ts';
import { imageOriginsClient } from '../../../proto/rpc/images.ts';
import { deadlines } from '../../deadlines.ts';
import { healthOf } from '../../lifecycle/node-health.ts';
import type { ProposerPort } from '../../proposer/port.ts';
import { lastPlaced } from '../../specs/tasks/succession.ts';
import type { TaskRow } from '../../store/rows.ts';

/** How long a node's answer about an image stands. A pruned copy is noticed after this time. */
export const checkMs = 120_000;

export interface CopiesParts {
  readonly proposer: Pick<ProposerPort, 'view'>;
  readonly channelTo: (nodeId: NodeId) => RpcChannel;
  readonly clock: Clock;
}

export interface Pass {
  readonly nowMs: number;
  /** The nodes that have failed to answer. The pass does not wait for them again. */
  readonly silent: Set<string>;
  readonly signal: AbortSignal;
}

/** What the leader knows about the copies of one pulled image. It asks nodes, and never a registry. */
export class SpareCopies {
  readonly image: string;
  readonly holders: Set<string>;
  obstacle: string;
  missingSinceMs: number | undefined;
  readonly #parts: CopiesParts;
  readonly #checkedAtMs = new Map<string, number>();
  /** For a tag without a digest: what its newest container runs. Only that image counts as a copy. */
  #running: { readonly containerId: string; readonly digests: readonly string[] } | undefined;

  constructor(parts: CopiesParts, image: string) {
    const stored = parts.proposer.view.row(Table.pulledImages, image)?.status;
    this.#parts = parts;
    this.image = image;
    this.holders = new Set(stored?.holders);
    this.obstacle = stored?.obstacle ?? '';
  }

  /** A registry's image with the name of a `local` one would be a stranger's. */
  get source(): 'registry' | 'local' | 'unknown' {
    if (digestOf(this.image) !== '') return 'registry';
    if (this.#running === undefined) return 'unknown';
    return this.#running.digests.length === 0 ? 'local' : 'registry';
  }

  /** Brings `holders` up to date, given the tasks that run the image. */
  async refresh(tasks: readonly TaskRow[], pass: Pass): Promise<void> {
    const isTag = digestOf(this.image) === '';
    if (isTag) await this.#readRunning(lastPlaced(tasks), pass);
    const users = new Set<string>(tasks.map(({ nodeId }) => nodeId));
    for (const id of users.union(this.holders)) {
      if (this.#parts.proposer.view.node(asId(id)) === undefined) this.holders.delete(id);
      else if (users.has(id) && !isTag) this.holders.add(id);
      else await this.check(id, pass);
    }
  }

  /** Asks the node for its copy, unless it has answered lately. Returns false if it gives no answer. */
  async check(nodeId: string, pass: Pass): Promise<boolean> {
    if (pass.nowMs < (this.#checkedAtMs.get(nodeId) ?? -Infinity) + checkMs) return true;
    const origin = await this.#ask(nodeId, '', pass);
    if (origin === undefined) return false;
    const wanted = this.#running?.digests ?? [];
    const isHeld =
      origin !== 'none' &&
      (wanted.length === 0 || origin.digests.some((one) => wanted.includes(one)));
    if (isHeld) this.holders.add(nodeId);
    else this.holders.delete(nodeId);
    this.#checkedAtMs.set(nodeId, pass.nowMs);
    return true;
  }

  /** Drops the node's last answer, so that the next check asks it again. */
  expire(nodeId: string): void {
    this.#checkedAtMs.delete(nodeId);
  }

  async #readRunning(task: TaskRow | undefined, pass: Pass): Promise<void> {
    if (task === undefined || task.containerId === this.#running?.containerId) return;
    const origin = await this.#ask(task.nodeId, task.containerId, pass);
    if (origin === undefined || origin === 'none') return;
    if (origin.digests.join() !== this.#running?.digests.join()) this.#checkedAtMs.clear();
    this.#running = { containerId: task.containerId, digests: origin.digests };
  }

  async #ask(
    id: string,
    containerId: string,
    { silent, signal }: Pass,
  ): Promise<ImageOrigin | 'none' | undefined> {
    const { proposer, channelTo } = this.#parts;
    const node = proposer.view.node(asId(id));
    if (node === undefined || silent.has(id) || healthOf(node) !== 'healthy') return undefined;
    try {
      return await imageOriginsClient(channelTo(node.id)).readOrigin(
        newReadOriginRequest({ image: this.image, containerId }),
        { signal, deadlineMs: deadlines.spareCheckMs },
      );
    } catch (error) {
      if (signal.aborted || !isShoalError(error)) throw error;
      if (error.code === 'notFound') return 'none';
      silent.add(id);
      return undefined;
    }
  }
}
