import { Facet, Table } from '../../../proto/gen/objects.ts';
import { refuserOf } from '../../operations/ruling.ts';
import { remainingMs } from '../../orchestrator/slot/decision-time.ts';
import { readServiceSpec } from '../../orchestrator/slot/drafts.ts';
import { activeRelease, isMember, partsOf, stackOf } from '../../stacks/rules/stack.ts';
import { isRestoring } from '../../store/cluster-restore.ts';
import {
  noDecision,
  placeholderId,
  type Budget,
  type DecideTime,
  type Decider,
  type Decision,
  type Draft,
} from '../../store/decider.ts';
import type { StoreEvent } from '../../store/events.ts';
import type { StoreView } from '../../store/view.ts';
import { adoptionOf } from '../../volumes/rules/adoption.ts';
import { beginPairs, failedPairing } from '../rules/begin.ts';
import { mainUses, wantedSizes, type Sizes } from '../rules/wanted.ts';
import { slotsBoundTo, volumeRow } from '../../volumes/rules/users.ts';
import { offerPairs, offerReason, openGroups } from './pair-offer.ts';
import { whyExcluded } from './pair-refusals.ts';

const onlyKey = 'standby-labels';
/** The pause after a failed conversion, which may have stopped the service. Each further failure quadruples it. */
const retryMs = 60_000;
const failuresKeptMax = 5;
/** How often a label that cannot be met is checked again. */
const pollMs = 2000;

/** Decider that adds and grows the standbys that `shoal.standby` asks for. It never shrinks or removes one. */
export class StandbyLabelDecider implements Decider {
  readonly name = 'standby-labels';
  readonly derivedIndex = undefined;

  keysOf(event: StoreEvent): readonly string[] {
    if (event.table === Table.volumes) return event.before?.home.standby ? [onlyKey] : [];
    if (event.table !== Table.services) return [];
    const isChange = event.kind !== 'update' || event.facets.includes(Facet.spec);
    return isChange && event.after?.current.spec.volumes?.standbys.size ? [onlyKey] : [];
  }

  allKeys(view: StoreView): Iterable<readonly string[]> {
    return wantedSizes(view).size > 0 ? [[onlyKey]] : [];
  }

  decide(view: StoreView, _key: string, now: DecideTime, budget: Budget): Decision {
    const sizes = wantedSizes(view);
    budget.spend(1 + sizes.size);
    const groups = openGroups(view, sizes);
    for (const names of isRestoring(view) ? [] : groups) {
      const draft = nextDraft(view, names, sizes, now);
      if (draft !== undefined) return { sets: [draft], wakeAtMs: undefined, more: true };
    }
    return groups.length === 0 ? noDecision : { ...noDecision, wakeAtMs: now.nowMs + pollMs };
  }
}

function nextDraft(
  view: StoreView,
  names: readonly string[],
  sizes: Sizes,
  now: DecideTime,
): Draft | undefined {
  if (names.some((name) => isBusy(view, name))) return undefined;
  const slots = names.flatMap((name) => slotsBoundTo(view, name));
  const users = [...new Set(slots.map(({ service }) => service))];
  const releases = [...new Set(users.map(({ current }) => stackOf(current.spec)))].flatMap(
    (stack) => activeRelease(view.row(Table.stacks, stack)) ?? [],
  );
  const [failed] = names.flatMap((name) => failedPairing(volumeRow(view, name)) ?? []);
  const { failedNodeIds: tried = [], endedAtMs: sinceMs = 0 } = failed ?? {};
  const isAskedAgain = releases.some(({ startedAtMs }) => startedAtMs >= sinceMs);
  const delayMs = retryMs * 4 ** Math.max(0, tried.length - 1);
  if (failed && !isAskedAgain && remainingMs({ sinceMs, delayMs }, now) > 0) return undefined;
  // The nodes must also suit the services that a release has still to write.
  const specs = releases
    .flatMap((release) => partsOf(view, release).filter(isMember))
    .flatMap(({ spec }) => spec.service ?? [])
    .filter((spec) => mainUses(view, spec).some(({ name }) => names.includes(name)));
  const offer = offerPairs(view, { names, sizes, specs });
  if (typeof offer === 'string') return undefined;
  // New constraints move the volumes first.
  const stored = users.map(({ current }) => current.spec);
  if (offer.added.size > 0 && whyExcluded(stored, offer.home) !== undefined) return undefined;
  const failedNodeIds = [...tried, offer.standby.id].slice(-failuresKeptMax);
  const start = { id: placeholderId(0), startedAtMs: now.clusterMs, failedNodeIds };
  const { reads, ops } = beginPairs(view, offer, start);
  const ofUsers = users.map((service) => readServiceSpec(service.id, service));
  return { reason: offerReason(offer), reads: [...reads, ...ofUsers], claims: [], ops };
}

/** True while an operation or an adoption must end first. */
function isBusy(view: StoreView, name: string): boolean {
  const row = volumeRow(view, name);
  return row
    ? refuserOf(view, 'move', [name]) !== undefined
    : adoptionOf(view, name).kind !== 'new';
}
