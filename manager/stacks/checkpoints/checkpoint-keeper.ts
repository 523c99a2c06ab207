import type { Log } from '../../../common/ports/log.ts';
import { checkpointLimits } from '../../../common/pure/stacks/checkpoint-limits.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { withDeadline } from '../../../common/run/deadline.ts';
import { TaskGroup } from '../../../common/run/task-group.ts';
import { Wakeup } from '../../../common/run/wakeup.ts';
import { newCheckpointJob } from '../../../proto/gen/backups.ts';
import {
  CheckpointState,
  ReturnPhase,
  type DatabaseReturn,
  Table,
  type Checkpoint,
  type CheckpointCopy,
  type Release,
  newReleaseExtension,
} from '../../../proto/gen/objects.ts';
import { catchUp, wakeOn } from '../../leader/jobs.ts';
import { LeaderWriter, type LeaderJobParts } from '../../leader/leader-writer.ts';
import { isReporting } from '../../store/node-status.ts';
import type { NodeRow } from '../../store/rows.ts';
import { jobNodeOf, NodeJobs, type NodeJobParts } from '../../backups/repository/node-jobs.ts';
import { jobsByNode, takeCheckpoint } from './take-checkpoint.ts';
import { copiesOn } from './rules/retention.ts';
import { absentNodeOf, scopeOfRelease, type CheckpointScope } from './rules/scope.ts';
import {
  withoutCheckpointAdvice,
  checkpointDraft,
  isRequired,
  takingRelease,
} from './rules/steps.ts';
import { activeRelease, withCopies, lastGood } from '../rules/stack.ts';
import { repeatable, runStep, type NodeChannels } from '../../leader/node-step.ts';
import { isStalled } from '../../lifecycle/node-health.ts';
import { ProgressMarks } from '../../../common/pure/text/progress-text.ts';
import { errorOf } from '../../../common/run/failures.ts';
import { releaseActivities } from '../release-activities.ts';
import type { StoreView } from '../../store/view.ts';
import { begunOperation } from '../../volumes/rules/changes.ts';
import { tasksMounting, volumeRow } from '../../volumes/rules/users.ts';
import { extensionStepMs } from '../release/rules/extensions.ts';
import { afterFailure, faultWith } from '../release/rules/progress.ts';
import { stateChangeDraft } from '../release/rules/state-change.ts';
import { storedText } from '../../backups/rules/backups.ts';
import { upgradeIn } from '../postgres-upgrade/rules/progress.ts';
import { UpgradeRunner } from '../postgres-upgrade/upgrade-runner.ts';
import { isUpgrading } from '../rules/data-hold.ts';

/** A release that has no image to fetch begins its checkpoint sooner. */
const prepareAfterMs = 2500;
const operationPollMs = 2000;
const removalRetryMs = 10_000;

type Parts = NodeJobParts & NodeChannels & LeaderJobParts & { readonly log: Log };
type Work = (signal: AbortSignal) => Promise<void>;

/** The leader's job that takes the checkpoints and runs the upgrades for which releases wait, and has nodes delete the copies that no record names. */
export class CheckpointKeeper {
  readonly #parts: Parts;
  readonly #term: number;
  readonly #writer: LeaderWriter;

  constructor(parts: Parts, term: number) {
    this.#parts = parts;
    this.#term = term;
    this.#writer = new LeaderWriter(parts, term, 'release');
  }

  async run(signal: AbortSignal): Promise<void> {
    await catchUp(this.#parts, signal);
    const running = new Map<string, AbortController>();
    await using group = new TaskGroup(signal);
    const tables = [Table.stacks, Table.nodes];
    using changed = wakeOn(this.#parts.subscribe, tables);
    for (; !group.signal.aborted; await changed.wait(group.signal)) {
      const due = this.#due();
      for (const [key, cancel] of running) if (!due.has(key)) cancel.abort();
      for (const [key, work] of due) {
        if (running.has(key)) continue;
        const cancel = new AbortController();
        running.set(key, cancel);
        group.spawn(key, async (outer) => {
          await work(AbortSignal.any([outer, cancel.signal])).catch((error: unknown) => {
            if (!cancel.signal.aborted) throw error;
          });
          running.delete(key);
          changed.notify();
        });
      }
    }
  }

  /** The ids of a release's attempts begin with its own, so their copies stay until the outcome is stored. */
  #due(): ReadonlyMap<string, Work> {
    const { view } = this.#parts.proposer;
    const due = new Map<string, Work>();
    const kept = new Set<string>();
    for (const stack of view.rows(Table.stacks)) {
      const release = takingRelease(stack);
      if (release) due.set(release.id, (signal) => this.#settle(stack.id, release, signal));
      const early = takingRelease(stack, CheckpointState.checkpointWanted);
      if (early) due.set(`${early.id}/early`, (signal) => this.#prepare(stack.id, early, signal));
      const active = activeRelease(stack);
      for (const way of active?.returns ?? []) {
        const key = `${active?.id}${way.serviceId}`;
        kept.add(way.copyId);
        if (way.phase === ReturnPhase.returnCopying && !active?.failure)
          due.set(key, (signal) => this.#copyStopped(stack.id, way, key, signal));
        const upgrade = active && isUpgrading(way) && upgradeIn(active, way.serviceId);
        if (upgrade && (!active.failure || way.phase === ReturnPhase.returnSwapping)) {
          const parts = { ...this.#parts, writer: this.#writer };
          due.set(key, (signal) => new UpgradeRunner(parts, stack.id, active, upgrade).run(signal));
        }
      }
      for (const { checkpoint } of withCopies(stack.releases)) kept.add(checkpoint.id);
    }
    for (const node of view.nodes().filter(isReporting)) {
      const copy = copiesOn(node).find(
        ({ id }) => !kept.has(id) && !due.has(id.replace(/_.*/, '')),
      );
      if (copy)
        due.set(`${node.id}/${copy.id}/${copy.name}`, (signal) => this.#remove(node, copy, signal));
    }
    return due;
  }

  /** Copies while the images are fetched. The checkpoint itself meets any error again. */
  async #prepare(stack: string, release: Release, signal: AbortSignal): Promise<void> {
    await this.#parts.clock.sleep(prepareAfterMs, signal);
    const { view } = this.#parts.proposer;
    const { volumes, obstacle } = scopeOfRelease(view, stack, release);
    const isFree = !obstacle && !hasOperation(view, volumes);
    const jobs =
      release.checkpoint && isFree
        ? jobsByNode(this.#parts.streams, { ...release.checkpoint, volumes })
        : [];
    await Promise.allSettled(jobs.map(({ client, job }) => client.prepareCheckpoint(job, signal)));
    await new Wakeup().wait(signal);
  }

  async #settle(name: string, release: Release, signal: AbortSignal): Promise<void> {
    const durationMs = checkpointLimits(release.checkpoint).copyLimitMs;
    const text = `it took more than ${durationMs / 1000} s: x-shoal.checkpoint-timeout sets this limit`;
    let last = '';
    const late = (): Error => new ShoalError('timeout', text + last);
    const retrying = ({ message }: Error): string => (last = `. An attempt had failed: ${message}`);
    const limit = { ...this.#parts, durationMs, signal, error: late };
    let outcome: Partial<Checkpoint>;
    try {
      await using group = new TaskGroup(signal);
      const take = this.#take.bind(this, name, release, retrying);
      // The release's deadline ends a checkpoint that it requires. The default one moves while the copy advances.
      const isUnlimited = isRequired(release.checkpoint);
      if (isUnlimited && release.isExtensible)
        group.spawn('progress', (inner) => this.#storeProgress(name, inner));
      outcome = await (isUnlimited ? take(group.signal) : withDeadline(limit, take));
    } catch (error) {
      if (signal.aborted || !isShoalError(error)) throw error;
      const reason = storedText(error.message);
      outcome = { state: CheckpointState.checkpointSkipped, reason, volumes: [], omitted: [] };
    }
    await this.#writer.write((view) => {
      const stack = view.row(Table.stacks, name);
      const current = takingRelease(stack);
      if (!stack || current?.id !== release.id) return undefined;
      const ran = lastGood(stack.releases)?.number ?? 0;
      const change = { ...outcome, release: ran, createdAtMs: this.#writer.nowMs };
      return checkpointDraft(stack, current, change);
    }, signal);
  }

  async #storeProgress(name: string, signal: AbortSignal): Promise<void> {
    const { clock, proposer } = this.#parts;
    const marks = new ProgressMarks();
    for (;;) {
      await clock.sleep(extensionStepMs, signal);
      const lines = await releaseActivities(this.#parts, proposer.view, name, signal);
      if (lines.filter((line) => marks.advances(line)).length === 0) continue;
      await this.#writer.write((view) => {
        const stack = view.row(Table.stacks, name);
        const extensions = [newReleaseExtension({ atMs: this.#writer.nowMs })];
        const release = takingRelease(stack);
        return stack && release && checkpointDraft(stack, { ...release, extensions }, {});
      }, signal);
    }
  }

  async #take(
    stack: string,
    release: Release,
    retrying: (error: Error) => void,
    signal: AbortSignal,
  ): Promise<Partial<Checkpoint>> {
    const { proposer, clock } = this.#parts;
    const { isDemanded = false, isNeeded = false } = release.checkpoint ?? {};
    const scope = (): CheckpointScope => scopeOfRelease(proposer.view, stack, release);
    const step = { ...repeatable, conflictRetries: isDemanded ? 10 : 1, retrying, signal };
    let attempts = 0;
    const attempt = async (): Promise<Partial<Checkpoint>> => {
      const { volumes, omitted, obstacle } = scope();
      const mayPass = isStalled(absentNodeOf(proposer.view, volumes));
      if (obstacle !== undefined || volumes.length === 0)
        throw new ShoalError(
          mayPass ? 'unavailable' : 'failedPrecondition',
          obstacle ?? 'the stack has no volume of its own',
        );
      const id = `${release.id}_${this.#term}_${(attempts += 1)}`;
      const job = { id, volumes, isDemanded, isNeeded, ...checkpointLimits(release.checkpoint) };
      const taken = await takeCheckpoint(this.#parts, job, signal);
      return { ...taken, id, omitted, state: CheckpointState.checkpointKept };
    };
    for (; ; await clock.sleep(operationPollMs, signal)) {
      try {
        return await runStep(this.#parts, { ...step, nodes: scope().volumes }, attempt);
      } catch (error) {
        // A node that is given up may only be rebooting, so the release's deadline ends this wait.
        const mayWait = isNeeded && absentNodeOf(proposer.view, scope().volumes);
        if (!mayWait || !isShoalError(error)) throw error;
      }
    }
  }

  /** Copies a database's volumes once its old version has stopped. Without the copy, the release fails before the new version starts. */
  async #copyStopped(
    name: string,
    { serviceId, volumes }: DatabaseReturn,
    key: string,
    signal: AbortSignal,
  ): Promise<void> {
    const { view } = this.#parts.proposer;
    using changed = wakeOn(this.#parts.subscribe, [Table.tasks]);
    while (volumes.some((one) => tasksMounting(view, one.name, one.nodeId).length > 0)) {
      await changed.wait(signal);
      signal.throwIfAborted();
    }
    let attempts = 0;
    let copyId = '';
    const copying = runStep(this.#parts, { ...repeatable, nodes: volumes, signal }, () => {
      copyId = `${key}_${this.#term}_${(attempts += 1)}`;
      const job = newCheckpointJob({ id: copyId, volumes, isDemanded: true });
      return takeCheckpoint(this.#parts, job, signal);
    });
    const error = await errorOf(copying, signal);
    await this.#writer.write((now) => {
      const stack = now.row(Table.stacks, name);
      const release = activeRelease(stack);
      if (!stack || !release || release.failure || !key.startsWith(release.id)) return undefined;
      const returns = release.returns.map((one) =>
        one.serviceId === serviceId ? { ...one, copyId, phase: ReturnPhase.returnReady } : one,
      );
      if (!error) return checkpointDraft(stack, { ...release, returns }, {});
      const cause = `${volumes[0]?.name} cannot be copied before its one-way step: ${error.message}. ${withoutCheckpointAdvice}`;
      const failed = afterFailure(now, release, faultWith('', cause), this.#writer.nowMs);
      return stateChangeDraft(stack, failed);
    }, signal);
  }

  /** The node's next report ends the wait. */
  async #remove(node: NodeRow, copy: CheckpointCopy, signal: AbortSignal): Promise<void> {
    const jobs = new NodeJobs(this.#parts, jobNodeOf(node));
    const removal = jobs.run((client) => client.removeCheckpoint(copy, signal), signal);
    const error = await errorOf(removal, signal);
    if (error) this.#parts.log.at('warn', 'cannot delete a checkpoint; retrying', { error });
    await this.#parts.clock.sleep(removalRetryMs, signal);
  }
}

function hasOperation(view: StoreView, volumes: CheckpointScope['volumes']): boolean {
  return volumes.some(({ name }) => begunOperation(volumeRow(view, name)));
}
