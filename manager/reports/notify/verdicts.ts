import {
  IncidentKind,
  newAnnouncedRelease,
  ReleaseState,
  Table,
  type AnnouncedRelease,
  type NotifierState,
} from '../../../proto/gen/objects.ts';
import { optionalTime } from '../../../common/pure/time/rfc3339.ts';
import { incidentKeys } from '../../store/tables/incidents.ts';
import type { DataLoss, ReleaseVerdict, VolumeFailover } from '../../../proto/http/notifiers.ts';
import type { ImageNotice, TagNotice } from '../../../proto/http/updates.ts';
import { undoAdvice, imageNotice, tagNotice } from '../../images/updates/rules/views.ts';
import { releaseSentence } from '../../stacks/release/rules/state-change.ts';
import type { StoreView } from '../../store/view.ts';
import { homeName } from '../../volumes/rules/copies.ts';

/** A verdict's time is chosen before it commits, so recent verdicts are remembered by id instead of by time. */
const rememberedMs = 600_000;
const rememberedMax = 200;

export interface News {
  /** Failures first. */
  readonly verdicts: readonly ReleaseVerdict[];
  readonly losses: readonly DataLoss[];
  readonly failovers: readonly VolumeFailover[];
  readonly images: readonly ImageNotice[];
  readonly tags: readonly TagNotice[];
}

interface NewVerdicts extends News {
  /** What to store together with the message. */
  readonly stored: Pick<NotifierState, 'releases' | 'releasesAfterMs'>;
}

/** Finds the ended releases, the losses, the failovers, the new images and the newer tags of which the notifier has not been told. */
export function newVerdicts(view: StoreView, state: NotifierState): NewVerdicts {
  const told = new Set(state.releases.map(({ id }) => id));
  const isNew = ({ id, endedAtMs }: AnnouncedRelease): boolean =>
    endedAtMs > state.releasesAfterMs && !told.has(id);
  const fresh = view
    .rows(Table.stacks)
    .flatMap((stack) =>
      stack.releases.history
        .filter((one) => isNew(one) && !one.isCheckpointOnly && !one.isRemoved)
        .map((release) => ({ stack, release })),
    );
  const promoted = view.rows(Table.volumes).flatMap((row) => {
    const endedAtMs = row.home.standby?.failedOverAtMs ?? 0;
    const mark = newAnnouncedRelease({ id: `${row.home.standby?.pairId}@${endedAtMs}`, endedAtMs });
    return isNew(mark) ? [{ mark, Volume: row.id, Node: homeName(view, row) }] : [];
  });
  const givenUp = storedLosses(view).filter(({ mark }) => isNew(mark));
  const found = view.rows(Table.stacks).flatMap(({ id, tags }) =>
    (tags?.checks ?? []).flatMap(({ tag, images }) =>
      images.flatMap((image) => {
        const mark = newAnnouncedRelease({
          id: `${id} ${image.digest}`,
          endedAtMs: image.changedAtMs,
        });
        return isNew(mark) ? { mark, notice: imageNotice(view, id, tag, image) } : [];
      }),
    ),
  );
  const mentioned = view.rows(Table.stacks).flatMap(({ id, tags }) =>
    (tags?.mentions ?? []).flatMap((one) => {
      const mark = newAnnouncedRelease({ id: `${id} ${one.newer}`, endedAtMs: one.atMs });
      return isNew(mark) ? { mark, notice: tagNotice(id, one) } : [];
    }),
  );
  const newestFirst = [
    ...state.releases,
    ...[...givenUp, ...promoted, ...found, ...mentioned].map(({ mark }) => mark),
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
      Stack: stack.id,
      Number: release.number,
      Succeeded: release.state === ReleaseState.releaseSucceeded,
      Text:
        (release.isScheduled ? `scheduled update of the ${release.summary}: ` : '') +
        releaseSentence(stack.id, release),
      Undo: (release.isScheduled && undoAdvice(view, stack, release)) || undefined,
    }))
    .toSorted((left, right) => Number(left.Succeeded) - Number(right.Succeeded));
  const failovers = promoted.map(({ Volume, Node }) => {
    const Text = `the standby of volume ${Volume} took over from its lost home, and the volume is now on ${Node}`;
    return { Volume, Node, Text };
  });
  const images = found.map(({ notice }) => notice);
  const tags = mentioned.map(({ notice }) => notice);
  const losses = givenUp.map(({ loss }) => loss);
  return { verdicts, losses, failovers, images, tags, stored: { releases, releasesAfterMs } };
}

function storedLosses(view: StoreView): readonly { mark: AnnouncedRelease; loss: DataLoss }[] {
  return view
    .rowsBy(Table.incidents, incidentKeys.ofKind(IncidentKind.incidentLoss))
    .map(({ id, record: { atMs, name, sinceMs, cause } }) => ({
      mark: newAnnouncedRelease({ id, endedAtMs: atMs }),
      loss: { Volume: name, DataFrom: optionalTime(sinceMs), Text: cause },
    }));
}
