// What a plan says about standbys.
import { humanBytes } from '../../../common/pure/text/byte-size.ts';
import { standbyLabel } from '../../../common/pure/labels/labels.ts';
import { shortList } from '../../../common/pure/text/phrases.ts';
import { PublishMode, type ServiceSpec } from '../../../proto/gen/specs.ts';
import type { PlanNote, StackPlan } from '../../../proto/http/stacks.ts';
import type { PlannedStandby } from '../../../proto/http/standbys.ts';
import type { Project } from '../../../proto/ports/stack-api.ts';
import type { TrialOutcome } from './rules/trial.ts';
import { withoutStandbyLabels } from '../../specs/tasks/same-container.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { offerPairs, openGroups } from '../../standby/placement/pair-offer.ts';
import { beginPairs } from '../../standby/rules/begin.ts';
import { standbyState } from '../../standby/rules/state.ts';
import {
  gapText,
  mainUses,
  sizesIn,
  standbyGaps,
  wantedSizes,
  type Sizes,
} from '../../standby/rules/wanted.ts';
import { volumeRow } from '../../volumes/rules/users.ts';
import { isPreview } from '../../controlapi/services/standbys.ts';
import {
  checkpointWarnings,
  describeOffer,
  describePair,
  groupWarnings,
} from '../../standby/api/standby-plans.ts';
import type { PlanDraft } from './draft.ts';
import type { ServicePlan } from './service.ts';

/** A preview and a one-off come from the same file as the real stack, but reserve no disk. */
export function withOwnStandbys(
  draft: PlanDraft,
  project: Project,
  spec: ServiceSpec,
): ServiceSpec {
  const { task } = spec;
  const labelled = task?.container?.mounts.filter((one) => one.volumeLabels.has(standbyLabel));
  if (task?.container === undefined || !labelled?.length) return spec;
  if (project.oneOff === undefined) {
    if (project.lifetimeMs === undefined && !isPreview(draft.view, draft.stack)) return spec;
    for (const { source } of labelled)
      draft.warnings.push({ Message: `volume ${source} gets no standby in a preview` });
  }
  const mounts = withoutStandbyLabels(task.container.mounts);
  return { ...spec, task: { ...task, container: { ...task.container, mounts } } };
}

/** Tries the new pairs on the plan's view, so that each sees the disk that the others take. Call it last. */
export function planStandbys(
  draft: PlanDraft,
  members: readonly ServicePlan[],
  outcomes: ReadonlyMap<string, TrialOutcome>,
): readonly PlannedStandby[] {
  const { view } = draft;
  const own = sizesIn(members.map(({ spec }) => spec));
  const sizes = wantedSizes(view);
  const mounted = new Set(members.flatMap(({ spec }) => mainUses(view, spec).map((u) => u.name)));
  const kept = [...mounted]
    .flatMap((name) => volumeRow(view, name) ?? [])
    .filter(({ id, home }) => home.standby && home.standby.sizeBytes >= (own.get(id) ?? 0));
  const had = sizesIn(members.map(({ before }) => before?.current.spec));
  const notes = kept.flatMap((row) => notesOn(view, row, own, had));
  draft.warnings.push(...notes.map((Message) => ({ Message })));
  const planned = kept.map((row) => describePair(view, row, 'keep'));
  const gaps = members.flatMap(({ name: Service, spec }) =>
    spec.oneOff
      ? []
      : standbyGaps(view, spec, sizes).map((gap) => ({ Service, Message: gapText(gap) })),
  );
  draft.errors.push(...gaps);
  for (const names of gaps.length > 0 ? [] : openGroups(view, own)) {
    const trial = [...outcomes.values()].find((one) => one.volumes.some((v) => names.includes(v)));
    const offer = offerPairs(view, { names, sizes, home: trial?.home });
    if (typeof offer === 'string') {
      // For a new volume, the reasons of all nodes say more than that of the trial's node.
      const anywhere = trial?.node === undefined ? offerPairs(view, { names, sizes }) : offer;
      draft.errors.push({ Message: typeof anywhere === 'string' ? anywhere : offer });
      continue;
    }
    planned.push(...describeOffer(view, offer));
    draft.warnings.push(...checkpointWarnings(view, offer).map((Message) => ({ Message })));
    const change = beginPairs(view, offer, { id: 'plan', startedAtMs: view.clusterMs });
    draft.apply({ ...change, reason: '', claims: [], result: undefined });
  }
  const names = planned.map(({ Volume }) => Volume);
  draft.warnings.push(...groupWarnings(view, names).map((Message) => ({ Message })));
  draft.warnings.push(...members.flatMap((member) => hostPortWarnings(view, member, planned)));
  return planned;
}

function hostPortWarnings(
  view: StoreView,
  { name: Service, spec }: ServicePlan,
  planned: readonly PlannedStandby[],
): readonly PlanNote[] {
  const pair = planned.find(({ Volume }) =>
    mainUses(view, spec).some(({ name }) => name === Volume),
  );
  if (pair === undefined) return [];
  const ports = (spec.endpoint?.ports ?? [])
    .filter(({ publishMode }) => publishMode === PublishMode.host)
    .map(({ publishedPort, targetPort }) => publishedPort || targetPort);
  if (ports.length === 0) return [];
  const Message = `a port in host mode (${shortList([...new Set(ports)].map(String))}) is open only on ${pair.Home}, and after a failover only on ${pair.Standby}: publish it on all nodes, or let its clients try both`;
  return [{ Service, Message }];
}

function notesOn(view: StoreView, row: VolumeRow, own: Sizes, had: Sizes): readonly string[] {
  const { id } = row;
  const size = row.home.standby?.sizeBytes ?? 0;
  const { state, reason } = standbyState(view, row) ?? {};
  const notes = [];
  if (had.has(id) && !own.has(id))
    notes.push(
      `volume ${id} keeps its standby without the label: "shoal volume standby rm ${id}" removes it`,
    );
  if ((own.get(id) ?? size) < size)
    notes.push(`volume ${id} keeps its ${humanBytes(size)}, because a standby never shrinks`);
  if (state !== 'in-sync' && reason)
    notes.push(`the standby of volume ${id} is not in sync: ${reason}`);
  return notes;
}

export function withConversionStop(
  service: ServicePlan,
  standbys: readonly PlannedStandby[],
): ServicePlan {
  const stops = standbys.some(({ Stops }) => Stops.includes(service.spec.name));
  return stops ? { ...service, downtime: 'brief', isReadinessUnknown: false } : service;
}

/** True if a release would have nothing to wait for. */
export function isSettledStandby({ Action, State }: PlannedStandby): boolean {
  return Action === 'keep' && State !== 'creating' && State !== 'removing';
}

/** The sizes of the volumes whose data the plan copies into a pair. */
export function convertedSizes({ Standbys = [] }: StackPlan): Sizes {
  const converted = Standbys.filter(({ Action }) => Action === 'convert');
  return new Map(converted.map(({ Volume, Size }) => [Volume, Size]));
}
