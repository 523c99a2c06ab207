// What a new spec means for volumes whose data has vanished. Only one that no service used then may start empty.
import { refused } from '../../../common/pure/errors.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import { lacksData } from '../../../common/pure/volumes/vanished-data.ts';
import { nodeRefOf } from '../../specs/nodes/names.ts';
import { isReporting } from '../../store/node-status.ts';
import { homeNode } from '../rules/copies.ts';
import { askNodes } from './survey.ts';
import { Table } from '../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { activeOperation } from '../rules/changes.ts';
import { isBound, mainSlotOf, usesOfNextTask } from '../rules/mounts.ts';
import { slotsBoundTo, volumeRow, slotUsesOf } from '../rules/users.ts';
import { giveUpData, vanishedText } from '../rules/vanished.ts';
import { isJobSpec } from '../../store/job.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { serviceNamed } from '../../controlapi/services/service.ts';
import type { PlanDraft } from '../../stacks/plan/draft.ts';
import type { Change } from '../../proposer/submit.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import { holdText, vanishedHold } from '../rules/holds.ts';
import { hasSnapshot } from '../rules/remedies.ts';
import { homedRows } from '../rules/gate.ts';
import { replicasOf } from '../../store/replicas.ts';
import type { NodeChannels } from '../../leader/node-step.ts';

/** The volumes of further slots wait for `volume recover`. */
const slotsMax = 256;

/** The generation of each home whose node has just answered that the data is gone, by volume. */
export type Losses = ReadonlyMap<string, number>;

/**
 * Asks the homes of the volumes that the specs begin to use. A node's inventory lags behind a
 * prune, and a loss that it reported later would count as the new service's and hold its task.
 */
export async function unreportedLosses(
  parts: NodeChannels,
  view: StoreView,
  specs: readonly ServiceSpec[],
  signal: AbortSignal,
): Promise<Losses> {
  const rows = specs.flatMap((spec) =>
    newlyMounted(view, spec, ({ home }) => home.hadData && home.vanishedAtMs === 0),
  );
  const nodes = rows.map((row) => homeNode(view, row)).filter(isReporting);
  const query = { names: rows.map(({ id }) => id), measure: false };
  const answers = await askNodes(parts, nodes, query, signal);
  const lost = rows.filter(({ id, home }) => {
    const answer = answers.get(home.nodeId);
    if (typeof answer !== 'object') return false;
    return lacksData(home, answer.find(({ copy }) => copy?.name === id)?.copy);
  });
  return new Map(lost.map(({ id, home }) => [id, home.generation]));
}

/**
 * The Docker API cannot ask, so it warns and lets the volumes start empty.
 * @param losses absent for a rollback and for a spec without mounts, which are never refused
 * @throws ShoalError if a backup has the data
 */
export function withEmptyStarts(
  view: StoreView,
  change: Change<readonly string[]> & { readonly spec: ServiceSpec },
  losses?: Losses,
): Change<readonly string[]> {
  const rows = newlyMounted(view, change.spec, (row) => isUnclaimed(row, losses));
  const saved = rows.find((row) => hasSnapshot(view, row));
  if (saved && losses !== undefined) {
    const recover = `shoal volume recover ${shellQuote(saved.id)} --to ${nodeRefOf(view, saved.home.nodeId)} --from`;
    const remedy = `first run "${recover} backup", or start without the data with "${recover} empty"`;
    throw refused(`${vanishedText(view, saved)}: ${remedy}`);
  }
  const consents = rows.map((row) => giveUpData(view, row));
  return {
    ...change,
    reads: [...change.reads, ...consents.flatMap(({ reads }) => reads)],
    ops: [...change.ops, ...consents.flatMap(({ ops }) => ops)],
    result: [
      ...change.result,
      ...rows.map((row) => `${vanishedText(view, row)}, so the service starts without it`),
    ],
  };
}

/** A deploy asks. The staging of its release records the consent. */
export function askEmptyStarts(
  draft: PlanDraft,
  stored: StoreView,
  services: readonly { readonly name: string; readonly spec: ServiceSpec }[],
  losses: Losses | undefined,
): void {
  const users = services.flatMap(({ name, spec }) =>
    newlyMounted(stored, spec, (row) => isUnclaimed(row, losses)).map((row) => ({ name, row })),
  );
  for (const [row, group] of Map.groupBy(users, (user) => user.row)) {
    const names = group.map(({ name }) => name).join(', ');
    const Text = `${names} will start EMPTY: ${vanishedText(stored, row)} while no service used it. To get it back first, see "shoal volume recover".`;
    draft.ask(`vanished/${row.id}`, Text);
    const consent = (view: StoreView): Change<void> => {
      const now = volumeRow(view, row.id);
      const change =
        now && isUnclaimed(now, losses) ? giveUpData(view, now) : { reads: [], ops: [] };
      const reason = reasonWith('volume recover', `${row.id} on ${row.home.nodeName}, empty`);
      return { ...change, reason, claims: [], result: undefined };
    };
    draft.apply(consent(draft.view));
    draft.creations.push(consent);
  }
  for (const { name, spec } of services) noteHolds(draft, name, spec);
}

/** A release would wait in vain for a held task. A service that is to run none only gets a warning. */
function noteHolds(draft: PlanDraft, Service: string, spec: ServiceSpec): void {
  const { view } = draft;
  const service = serviceNamed(view, spec.name);
  if (service === undefined) return;
  const uses = slotUsesOf(view, service).flatMap((slot) => slot.uses.filter(isBound));
  const notes = (replicasOf(service) ?? 0) > 0 ? draft.errors : draft.warnings;
  for (const hold of [...new Set(homedRows(view, uses))].flatMap(
    (row) => vanishedHold(view, row) ?? [],
  ))
    notes.push({ Service, Message: holdText(hold) });
}

function isUnclaimed(row: VolumeRow, losses: Losses | undefined): boolean {
  const isLost = row.home.vanishedUnused || losses?.get(row.id) === row.home.generation;
  return isLost && activeOperation(row) === undefined;
}

/** Scaling up is no consent: the volume of a slot that was scaled away is still its service's. */
function newlyMounted(
  view: StoreView,
  spec: ServiceSpec,
  selects: (row: VolumeRow) => boolean,
): readonly VolumeRow[] {
  const rows = view.rows(Table.volumes).filter(selects);
  if (rows.length === 0) return [];
  const service = serviceNamed(view, spec.name);
  const mode = spec.mode?.mode;
  const length = mode?.kind === 'replicated' ? Math.min(mode.value.replicas, slotsMax) : 0;
  const first = isJobSpec(spec) ? 0 : mainSlotOf(view, spec);
  const slots = [first, ...Array.from({ length }, (_, index) => index + 1)];
  const namesOf = (of: ServiceSpec): readonly string[] =>
    slots
      .flatMap((slot) => usesOfNextTask(view, { serviceId: service?.id ?? '', spec: of, slot }))
      .filter(isBound)
      .map(({ name }) => name);
  const added = new Set(namesOf(spec)).difference(
    new Set(service && namesOf(service.current.spec)),
  );
  return rows.filter(({ id }) => added.has(id) && slotsBoundTo(view, id).length === 0);
}
