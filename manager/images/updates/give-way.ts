// A schedule's release gives way to a person's. Once it has changed a service it finishes, because a migration must not be cut short.
import { unchangedBecause } from '../../../common/pure/stacks/unchanged-cause.ts';
import { ReleaseState, Table, type Release } from '../../../proto/gen/objects.ts';
import { onStack, rulingOn } from '../../operations/ruling.ts';
import type { Change } from '../../proposer/submit.ts';
import { endRelease } from '../../stacks/release/rules/end-release.ts';
import { afterFailure, faultWith } from '../../stacks/release/rules/progress.ts';
import { partsOf, readStep } from '../../stacks/rules/stack.ts';
import { stateChangeDraft } from '../../stacks/release/rules/state-change.ts';
import type { StoreView } from '../../store/view.ts';
import { stalePlan } from '../../stacks/release/staging.ts';

export function yieldingRelease(view: StoreView, stack: string): Release | undefined {
  return rulingOn(view, onStack('deploy', stack)).interrupted.find(({ release }) => release)
    ?.release;
}

/** @throws ShoalError `conflict` if the release has moved on */
export function yieldChange(view: StoreView, name: string, nowMs: number): Change<void> {
  const stack = view.row(Table.stacks, name);
  const release = yieldingRelease(view, name);
  if (!stack || !release) throw stalePlan(name);
  const fault = faultWith('', unchangedBecause('it gave way to a deploy'));
  const failed = afterFailure(view, release, fault, nowMs);
  const draft = stateChangeDraft(
    stack,
    endRelease(view, failed, ReleaseState.releaseRolledBack, nowMs),
  );
  return {
    ...draft,
    reads: [...draft.reads, ...partsOf(view, release).map(readStep)],
    result: undefined,
  };
}
