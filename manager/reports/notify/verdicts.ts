import {
  newAnnouncedRelease,
  ReleaseState,
  Table,
  type NotifierState,
} from '../../../proto/gen/objects.ts';
import type { ReleaseVerdict } from '../../../proto/http/notifiers.ts';
import { releaseSentence } from '../../releases/verdict.ts';
import type { StoreView } from '../../store/view.ts';

/** A verdict's time is chosen before it commits, so recent verdicts are remembered by id instead of by time. */
const rememberedMs = 600_000;
const rememberedMax = 200;

interface NewVerdicts {
  /** Failures first. */
  readonly verdicts: readonly ReleaseVerdict[];
  /** What to store together with the message. */
  readonly stored: Pick<NotifierState, 'releases' | 'releasesAfterMs'>;
}

/** Finds the releases that have ended, and of which the notifier has not been told. */
export function newVerdicts(view: StoreView, state: NotifierState): NewVerdicts {
  const told = new Set(state.releases.map(({ id }) => id));
  const fresh = view
    .rows(Table.stacks)
    .flatMap(({ id: stack, releases }) =>
      releases.history
        .filter(({ id, endedAtMs }) => endedAtMs > state.releasesAfterMs && !told.has(id))
        .map((release) => ({ stack, release })),
    );
  const newestFirst = [
    ...state.releases,
    ...fresh.map(({ release: { id, endedAtMs } }) => newAnnouncedRelease({ id, endedAtMs })),
  ].toSorted((left, right) => right.endedAtMs - left.endedAtMs);
  const releasesAfterMs = Math.max(
    state.releasesAfterMs,
    view.clusterMs - rememberedMs,
    newestFirst[rememberedMax]?.endedAtMs ?? 0,
  );
  const releases = newestFirst.filter(({ endedAtMs }) => endedAtMs > releasesAfterMs);
  const verdicts = fresh
    .map(({ stack, release }) => ({
      Stack: stack,
      Number: release.number,
      Succeeded: release.state === ReleaseState.releaseSucceeded,
      Text: releaseSentence(stack, release),
    }))
    .toSorted((left, right) => Number(left.Succeeded) - Number(right.Succeeded));
  return { verdicts, stored: { releases, releasesAfterMs } };
}
