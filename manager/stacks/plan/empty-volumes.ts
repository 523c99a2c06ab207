// Which volumes a release would start without data. The client asks the repository, so that no plan waits for it.
import { usualVolumesOfImage } from '../../../common/pure/volumes/databases.ts';
import { containerPathOf, volumeNameAt } from '../../../common/pure/volumes/image-volumes.ts';
import { Table, VolumeOperationKind } from '../../../proto/gen/objects.ts';
import { NodeAvailability, type ServiceSpec } from '../../../proto/gen/specs.ts';
import type { EmptyVolume, PlannedPath } from '../../../proto/http/stacks.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { isReporting } from '../../store/node-status.ts';
import { adoptionOf } from '../../volumes/rules/adoption.ts';
import { backupRepository } from '../../backups/rules/backups.ts';
import { activeOperation } from '../../volumes/rules/changes.ts';
import { copyOn, homeNode } from '../../volumes/rules/copies.ts';
import { mainSlotOf, needsHome, usesOfNextTask } from '../../volumes/rules/mounts.ts';
import { isHostPath } from '../../volumes/rules/policy.ts';
import { disposablePaths } from '../../volumes/rules/slots.ts';
import { slotsBoundTo, volumeRow } from '../../volumes/rules/users.ts';
import type { TrialOutcome } from './rules/trial.ts';
import { firstRefusal, loadOf } from '../../volumes/placement/destination.ts';
import { isJobSpec } from '../../store/job.ts';
import type { StoreView } from '../../store/view.ts';
import { serviceNamed } from '../../controlapi/services/service.ts';
import type { PlanDraft } from './draft.ts';
import type { ServicePlan } from './service.ts';

const slotsMax = 256;

interface Views {
  readonly draft: PlanDraft;
  readonly stored: StoreView;
}

/** Undefined if the cluster has no backup repository. */
export function emptyVolumes(
  views: Views,
  services: readonly ServicePlan[],
  outcomes: ReadonlyMap<string, TrialOutcome>,
  paths: readonly PlannedPath[] = [],
): readonly EmptyVolume[] | undefined {
  const { draft, stored } = views;
  if (backupRepository(stored) === undefined) return undefined;
  const found = new Map<string, EmptyVolume>();
  const nodeOf = (name: string): string | undefined =>
    volumeRow(stored, name)?.home.nodeId ||
    restoreOf(stored, name)?.toNodeId ||
    found.get(name)?.NodeID;
  for (const service of services.filter(({ action }) => action !== 'unchanged')) {
    const { home, volumes: tied = [] } = outcomes.get(service.name) ?? {};
    for (const [index, names] of volumesBySlot(draft.view, service).entries()) {
      const empty = names.filter((name) => !found.has(name) && startsEmpty(views, name));
      if (empty.length === 0) continue;
      const isTied = names.some((name) => tied.includes(name));
      const NodeID =
        [...names, ...(isTied ? tied : [])].map(nodeOf).find(Boolean) ??
        (isTied ? home?.id : suitableNode(draft.view, service.spec, index));
      for (const Name of empty) {
        const Held = volumeRow(stored, Name)?.home.nodeId === '';
        found.set(Name, { Name, NodeID, Held, OperationID: restoreOf(stored, Name)?.id });
      }
    }
  }
  const homes = [...outcomes.values()].flatMap(({ home }) => home ?? []);
  for (const { Path: Name, Node, State } of paths) {
    const NodeID = homes.find((home) => nodeName(home) === Node)?.id;
    if (State !== 'data' && !found.has(Name)) found.set(Name, { Name, NodeID, Held: false });
  }
  return [...found.values()];
}

/** The volumes with a home that each slot will mount. */
function volumesBySlot(
  view: StoreView,
  { id, spec, before }: ServicePlan,
): readonly (readonly string[])[] {
  const mode = spec.mode?.mode;
  const length = mode?.kind === 'replicated' ? Math.min(mode.value.replicas, slotsMax) : 0;
  const first = isJobSpec(spec) ? 0 : mainSlotOf(view, spec);
  const slots = [...new Set([first, ...Array.from({ length }, (_, index) => index + 1)])];
  return slots.slice(0, Math.max(length, 1)).map((slot) => [
    ...usesOfNextTask(view, { serviceId: id, spec, slot })
      .filter(needsHome)
      .map(({ name }) => name),
    ...(before === undefined && length > 0 ? likelyImageVolumes(view, spec, slot) : []),
  ]);
}

/** An image's volumes are known only after a node has pulled it. A snapshot under such a name shows that the guess is right. */
function likelyImageVolumes(view: StoreView, spec: ServiceSpec, slot: number): readonly string[] {
  const owner = `${spec.name}.${slot}`;
  if (view.row(Table.slots, owner) !== undefined) return [];
  const { image = '', mounts = [] } = spec.task?.container ?? {};
  const others = [...mounts.map(({ target }) => containerPathOf(target)), ...disposablePaths(spec)];
  return usualVolumesOfImage(image)
    .filter((path) => !others.some((other) => `${other}/`.startsWith(`${path}/`)))
    .map((path) => volumeNameAt(owner, path));
}

function startsEmpty({ draft, stored }: Views, name: string): boolean {
  const row = volumeRow(stored, name);
  if (draft.copy?.unfilled.has(name) === true) return false;
  if (isHostPath(name)) return row?.home.nodeId === '';
  if (row === undefined) return adoptionOf(stored, name).kind === 'new';
  if (row.home.nodeId === '' || draft.questions.some(({ ID }) => ID === `vanished/${name}`))
    return true;
  const home = homeNode(stored, row);
  if (row.home.hadData || !isReporting(home) || slotsBoundTo(stored, name).length > 0) return false;
  return copyOn(home, name)?.empty ?? home.status.description?.volumes?.truncated === false;
}

function restoreOf(view: StoreView, name: string): ReturnType<typeof activeOperation> {
  const operation = activeOperation(volumeRow(view, name));
  const isRestore = operation?.kind === VolumeOperationKind.operationRestore;
  return isRestore && operation.importSource === '' ? operation : undefined;
}

/** Spreads the replicas over the nodes on which the service can run, the least busy first. */
function suitableNode(view: StoreView, { name }: ServiceSpec, replica: number): string | undefined {
  const service = serviceNamed(view, name);
  if (service === undefined) return undefined;
  const nodes = view
    .nodes()
    .filter((node) => isReporting(node) && node.spec.availability === NodeAvailability.active)
    .filter((node) => firstRefusal(view, [{ service, slot: 0, uses: [] }], node) === undefined)
    .toSorted((left, right) => loadOf(view, left) - loadOf(view, right));
  return nodes[replica % nodes.length]?.id;
}
