import { isShoalError } from '../../../common/pure/errors.ts';
import { limits } from '../../../common/pure/limits.ts';
import { Table } from '../../../proto/gen/objects.ts';
import { catchUp, wakeOn } from '../../leader/jobs.ts';
import { LeaderWriter, type LeaderJobParts, type Write } from '../../leader/leader-writer.ts';
import { expiryMsOf, isExpired } from './rules/previews.ts';
import { isRestoring } from '../../store/cluster-restore.ts';
import { rememberedVolumes } from '../../volumes/rules/previews.ts';
import { forgetVolumes, hasStoppingTasks } from '../commands/removal.ts';
import { stagingChange } from '../release/staging.ts';
import { expireVolume } from './expire-volume.ts';
import { beginStep, lastStep, obstacleStep, removalStep } from './expiry-steps.ts';
import type { PreviewState } from './expiry-steps.ts';
import { expireImages } from './expire-images.ts';
import type { NodeChannels } from '../../leader/node-step.ts';

/** The pause between two passes while a preview is overdue, and the longest one while any exists. */
const pauseMs = { min: 2000, max: 60_000 };

type ExpiryParts = LeaderJobParts & NodeChannels;

/** The leader's job that removes expired previews. Each pass starts from the store, so a new leader continues it. */
export class PreviewExpiry {
  readonly #parts: ExpiryParts;
  readonly #writer: LeaderWriter;

  constructor(parts: ExpiryParts, term: number) {
    this.#parts = parts;
    this.#writer = new LeaderWriter(parts, term, 'preview');
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock, subscribe } = this.#parts;
    using wakeup = wakeOn(subscribe, [Table.stacks]);
    while (!signal.aborted) {
      if (this.#previews().length === 0) {
        await wakeup.wait(signal);
        continue;
      }
      await this.pass(signal);
      await clock.sleep(pauseMs.min, signal);
      const left = this.#previews().map(({ preview }) => expiryMsOf(preview) - this.#writer.nowMs);
      const durationMs = Math.max(0, Math.min(pauseMs.max, ...left));
      await wakeup.waitUpTo({ clock, durationMs, signal });
    }
  }

  /** Takes every step that is possible now. */
  async pass(signal: AbortSignal): Promise<void> {
    await catchUp(this.#parts, signal);
    if (isRestoring(this.#parts.proposer.view)) return;
    for (const { stack } of this.#previews()) {
      await this.#write(stack.id, (state) => beginStep(state, this.#writer.nowMs), signal);
      const state = this.#stateOf(stack.id);
      if (state === undefined || !isExpired(state.stack)) continue;
      const obstacle = await this.#remove(state, signal).catch(obstacleOf(signal));
      const text = obstacle?.slice(0, limits.taskTextLength);
      if (text) await this.#write(stack.id, (now) => obstacleStep(now, text), signal);
    }
  }

  /** Returns what the removal waits for, or undefined at its end. */
  async #remove(state: PreviewState, signal: AbortSignal): Promise<string | undefined> {
    const { proposer } = this.#parts;
    const { id } = state.stack;
    while (await this.#write(id, removalStep, signal)) signal.throwIfAborted();
    if (hasStoppingTasks(proposer.view, id)) return 'its tasks are still stopping';
    const parts = { ...this.#parts, writer: this.#writer, ca: this.#parts, signal };
    await expireImages(parts, id);
    const kept: string[] = [];
    let obstacle: string | undefined;
    for (const name of rememberedVolumes(proposer.view, state.stack)) {
      const outcome = await expireVolume(parts, state, name).catch(obstacleOf(signal));
      if (outcome === false) kept.push(name);
      if (typeof outcome === 'string') obstacle ??= outcome;
    }
    if (obstacle !== undefined) return obstacle;
    for (const op of forgetVolumes(proposer.view, id, kept))
      await this.#writer.submit(stagingChange([op]), signal);
    await this.#write(id, (now) => lastStep(now, kept), signal);
    return undefined;
  }

  /** Returns false if the step had nothing to write. */
  async #write(
    name: string,
    step: (state: PreviewState) => Write | undefined,
    signal: AbortSignal,
  ): Promise<boolean> {
    const id = this.#stateOf(name)?.preview.id;
    let write: Write | undefined;
    await this.#writer.write(() => {
      const state = this.#stateOf(name);
      write = state !== undefined && state.preview.id === id ? step(state) : undefined;
      return write;
    }, signal);
    return write !== undefined;
  }

  #previews(): readonly PreviewState[] {
    return this.#parts.proposer.view
      .rows(Table.stacks)
      .flatMap(({ id }) => this.#stateOf(id) ?? []);
  }

  #stateOf(name: string): PreviewState | undefined {
    const { view } = this.#parts.proposer;
    const stack = view.row(Table.stacks, name);
    return stack?.releases.preview && { view, stack, preview: stack.releases.preview };
  }
}

function obstacleOf(signal: AbortSignal): (error: unknown) => string {
  return (error) => {
    if (!isShoalError(error) || signal.aborted) throw error;
    return error.message;
  };
}
