import type { StackSummary } from '../../proto/http/stacks.ts';
import type { ClusterVolume } from '../../proto/http/volumes.ts';
import type { Outcome, WalkCluster } from './cluster.ts';
import { aftermathMs, isExcused } from './excuses.ts';
import { codeOf, withoutHiddenData } from './failure-codes.ts';

/** What the user knows about the commands whose effects may still go on. */
export interface Activity {
  readonly sinceMs: number;
  /** A command began before an earlier one was over. */
  readonly hasOverlap: boolean;
  /** No release to which a rollback could return has a defect, or lacks its schema. */
  readonly isGood: boolean;
}

/** Checks invariant C15: a backup, move, restore, checkpoint or rollback that was accepted succeeds. It reads the cluster's records, because the client may have vanished. */
export class Operations {
  readonly #cluster: WalkCluster;
  readonly #activity: () => Activity;
  readonly #judged = new Set<string>();

  constructor(cluster: WalkCluster, activity: () => Activity) {
    this.#cluster = cluster;
    this.#activity = activity;
  }

  /** A stack that is removed with its volumes numbers its releases from 1 again. */
  forget(stack: string): void {
    for (const one of this.#judged) if (one.includes(` of ${stack}: `)) this.#judged.delete(one);
  }

  noteStacks(stacks: readonly StackSummary[]): void {
    for (const { Name, Release } of stacks) {
      if (Release === undefined) continue;
      const { Checkpoint, RollbackTo, Failure, RollbackFailure } = Release;
      const id = `release ${Release.Number} of ${Name}`;
      if (Checkpoint?.State === 'skipped') this.#judge('checkpoint', id, Checkpoint.Reason);
      const failure = RollbackFailure ?? (RollbackTo === undefined ? undefined : Failure);
      if (failure === undefined) continue;
      this.#judge('rollback', id, withoutHiddenData(failure.Cause), {
        services: [`${Name}_${failure.Service}`],
      });
    }
  }

  noteVolumes(volumes: readonly ClusterVolume[]): void {
    for (const { Operation, Home } of volumes) {
      // The release of a data rollback has its cause.
      if (Operation?.State !== 'failed' || Operation.Error === 'the rollback was given up')
        continue;
      const { Kind, ID, Error: text, To } = Operation;
      this.#judge(Kind, `operation ${ID}`, text, { nodes: [Home?.Node, To] });
    }
  }

  /** A backup that only pauses is no operation of its volume, and a release shows no checkpoint of another stack. */
  noteCommand({ text }: Outcome): void {
    const [, id, cause] = /^(release \d+ of \S+) .*checkpoint failed: (.*)/m.exec(text) ?? [];
    if (cause !== undefined) this.#judge('checkpoint', id, cause);
    const [, volume, reason] = /the backup of (\S+) failed: (.*)/.exec(text) ?? [];
    if (reason !== undefined) this.#judge('backup', volume, reason);
  }

  #judge(kind: string, id: string, text = '', facts: object = {}): void {
    const detail = `${kind} of ${id}: ${text}`;
    if (this.#judged.has(detail)) return;
    this.#judged.add(detail);
    const cluster = this.#cluster;
    const activity = this.#activity();
    const faults = cluster.faultsSince(activity.sinceMs - aftermathMs);
    const { isNoisy, nodeNames: nodes } = cluster;
    const all = { ...activity, kind, text, faults, nodes, isNoisy, ...facts };
    const isCalm = faults.length === 0 && !isNoisy;
    if (!isExcused(cluster, 'C15', all)) cluster.fail('C15', causeOf(kind, text, isCalm), detail);
  }
}

function causeOf(kind: string, text: string, isCalm: boolean): string {
  const code = codeOf(text);
  if (isCalm && code !== 'too large') return `${kind}: ${code}`;
  if (['node lost', 'engine', 'preempted'].includes(code)) return 'a passing error';
  const isLimit = kind === 'checkpoint' && ['timeout', 'too large'].includes(code);
  return `${kind}: ${isLimit ? 'its limits' : code}`;
}
