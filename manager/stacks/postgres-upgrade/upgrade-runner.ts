// The leader's part of an upgrade. The node fills a new directory first, and only a stored phase lets it swap.
import { isShoalError, refused } from '../../../common/pure/errors.ts';
import { asId } from '../../../common/pure/ids.ts';
import { errorOf } from '../../../common/run/failures.ts';
import type { OfflineService, RestoreVolumeJob } from '../../../proto/gen/backups.ts';
import {
  newVolumeOperation,
  ReturnPhase,
  Table,
  type DatabaseUpgrade,
  type Release,
} from '../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { NodeJobs, type NodeJobParts } from '../../backups/repository/node-jobs.ts';
import { offlineService } from '../../backups/volume-restore/offline-service.ts';
import { restoreJob } from '../../backups/volume-restore/restore-runner.ts';
import { wakeOn } from '../../leader/jobs.ts';
import type { LeaderJobParts, LeaderWriter } from '../../leader/leader-writer.ts';
import { tasksMounting, volumeRow } from '../../volumes/rules/users.ts';
import { checkpointDraft } from '../checkpoints/rules/steps.ts';
import { withImage } from '../plan/images.ts';
import { afterFailure, faultWith } from '../release/rules/progress.ts';
import { stateChangeDraft } from '../release/rules/state-change.ts';
import { activeRelease, partsOf, stackOf } from '../rules/stack.ts';
import { upgradeRequest } from './plan-upgrade.ts';
import { withUpgrade } from './rules/progress.ts';
import { codedReason } from '../../reports/timeline/reasons.ts';

const swapRetry = { pauseMs: 2000, refusalsMax: 30 };

export interface UpgradeParts extends NodeJobParts, Pick<LeaderJobParts, 'subscribe'> {
  readonly writer: LeaderWriter;
}

export class UpgradeRunner {
  readonly #parts: UpgradeParts;
  readonly #stack: string;
  readonly #release: Release;
  readonly #upgrade: DatabaseUpgrade;

  constructor(parts: UpgradeParts, stack: string, release: Release, upgrade: DatabaseUpgrade) {
    this.#parts = parts;
    this.#stack = stack;
    this.#release = release;
    this.#upgrade = upgrade;
  }

  /** An interrupted load is not repeated, because the old version can serve again at once. */
  async run(signal: AbortSignal): Promise<void> {
    try {
      if (this.#phase() === ReturnPhase.returnUpgrading) throw refused('the leader has changed');
      if (this.#phase() === ReturnPhase.returnUpgradeWanted) await this.#stage(signal);
      if (this.#phase() === ReturnPhase.returnSwapping) await this.#swap(signal);
    } catch (error) {
      if (signal.aborted || !isShoalError(error)) throw error;
      await this.#fail(error.message, signal);
    }
  }

  async #stage(signal: AbortSignal): Promise<void> {
    const { view } = this.#parts.proposer;
    const { serviceId, formerService, formerImage } = this.#upgrade;
    await this.#untilStopped(signal);
    await this.#enter(ReturnPhase.returnUpgradeWanted, ReturnPhase.returnUpgrading, signal);
    if (this.#phase() !== ReturnPhase.returnUpgrading) return;
    const service = view.service(asId(serviceId));
    if (service === undefined) throw refused('it was removed during the release');
    const offline = (spec: ServiceSpec, side: string): OfflineService => {
      const slot = { service: { ...service, current: { ...service.current, spec } }, slot: 1 };
      return offlineService(view, slot, `${this.#release.id}-${side}`);
    };
    // Without an old spec in this stack, the old image gets the new one. Another stack's spec would expose its secrets.
    const former =
      partsOf(view, this.#release).find(({ before }) => before?.name === formerService)?.before ??
      service.current.spec;
    const request = upgradeRequest(this.#upgrade, {
      former: offline(withImage(former, formerImage, []), 'old'),
      next: offline(service.current.spec, 'new'),
    });
    const { jobs, job } = this.#target();
    const { neededBytes } = await jobs.run(
      (client, inner) => client.upgrade('stageUpgrade', job, request, inner),
      signal,
      { repeat: 'never' },
    );
    const next = neededBytes > 0 ? ReturnPhase.returnSwapping : undefined;
    await this.#enter(ReturnPhase.returnUpgrading, next, signal);
  }

  /** The release holds the tasks of its own stack. */
  async #untilStopped(signal: AbortSignal): Promise<void> {
    const { view } = this.#parts.proposer;
    const { volume } = this.#upgrade;
    using changed = wakeOn(this.#parts.subscribe, [Table.tasks]);
    for (; ; await changed.wait(signal)) {
      signal.throwIfAborted();
      const tasks = tasksMounting(view, volume, volumeRow(view, volume)?.home.nodeId ?? '');
      if (tasks.length === 0) return;
      const foreign = tasks.find(({ revision }) => stackOf(revision.spec) !== this.#stack);
      if (foreign) throw refused(`${foreign.revision.spec.name} also uses it: stop that first`);
    }
  }

  /**
   * Only the node's answer tells which version the files have, so this also goes on after the release has failed.
   * A standby may take the staged files over meanwhile, and refuses until it has mounted them.
   */
  async #swap(signal: AbortSignal): Promise<void> {
    const { clock, proposer } = this.#parts;
    for (let refusals = 0; ; await clock.sleep(swapRetry.pauseMs, signal)) {
      const { jobs, job, nodeId } = this.#target();
      const swap = jobs.run((client, inner) => client.restore('swap', job, inner), signal);
      const error = await errorOf(swap, signal);
      if (error === undefined) break;
      const isAway = error.code === 'unavailable' && proposer.view.node(asId<'node'>(nodeId));
      if (!isAway) refusals += 1;
      if (refusals > swapRetry.refusalsMax) throw error;
    }
    await this.#enter(ReturnPhase.returnSwapping, ReturnPhase.returnReady, signal);
  }

  #target(): { readonly jobs: NodeJobs; readonly job: RestoreVolumeJob; readonly nodeId: string } {
    const { view } = this.#parts.proposer;
    const { volume, keepAs } = this.#upgrade;
    const row = volumeRow(view, volume);
    if (row === undefined) throw refused(`volume ${volume} was removed`);
    const operation = newVolumeOperation({ id: this.#release.id, toNodeId: row.home.nodeId });
    const job = { ...restoreJob(view, row, operation), keepAs };
    return { jobs: new NodeJobs(this.#parts, row.home), job, nodeId: row.home.nodeId };
  }

  #current(): Release | undefined {
    const release = activeRelease(this.#parts.proposer.view.row(Table.stacks, this.#stack));
    return release?.id === this.#release.id ? release : undefined;
  }

  #phase(): ReturnPhase | undefined {
    return this.#current()?.returns.find((one) => one.serviceId === this.#upgrade.serviceId)?.phase;
  }

  /** Without a `phase`, the release forgets the upgrade. */
  #withPhase(release: Release, phase: ReturnPhase | undefined): Release {
    const { serviceId } = this.#upgrade;
    const isOther = (one: { readonly serviceId: string }): boolean => one.serviceId !== serviceId;
    const { returns, upgrades } = release;
    if (phase === undefined)
      return { ...release, returns: returns.filter(isOther), upgrades: upgrades.filter(isOther) };
    const swappedAtMs = phase === ReturnPhase.returnReady ? this.#parts.writer.nowMs : 0;
    return {
      ...withUpgrade(release, serviceId, { swappedAtMs }),
      returns: returns.map((one) => (isOther(one) ? one : { ...one, phase })),
    };
  }

  #enter(from: ReturnPhase, to: ReturnPhase | undefined, signal: AbortSignal): Promise<void> {
    return this.#parts.writer.write((view) => {
      const stack = view.row(Table.stacks, this.#stack);
      const release = this.#current();
      if (!stack || !release || this.#phase() !== from) return undefined;
      if (release.failure && from !== ReturnPhase.returnSwapping) return undefined;
      const draft = checkpointDraft(stack, this.#withPhase(release, to), {});
      if (to !== ReturnPhase.returnReady) return draft;
      const { volume: name, ...versions } = this.#upgrade;
      const fields = { name, from: versions.from, to: versions.to };
      return { ...draft, reason: codedReason(view, 'database-upgraded', fields) };
    }, signal);
  }

  #fail(reason: string, signal: AbortSignal): Promise<void> {
    const { writer } = this.#parts;
    const { volume, from, to } = this.#upgrade;
    return writer.write((view) => {
      const stack = view.row(Table.stacks, this.#stack);
      const release = this.#current();
      if (!stack || !release || this.#phase() === ReturnPhase.returnDone) return undefined;
      const ended = this.#withPhase(release, ReturnPhase.returnDone);
      if (release.failure) return checkpointDraft(stack, ended, {});
      const cause = `the upgrade to ${to} failed, and ${volume} is unchanged on ${from}: ${reason}`;
      return stateChangeDraft(stack, afterFailure(view, ended, faultWith('', cause), writer.nowMs));
    }, signal);
  }
}
