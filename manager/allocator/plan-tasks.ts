import { newTaskNetwork, type TaskNetwork } from '../../proto/gen/objects.ts';
import type { Budget, DecideTime, Draft } from '../store/decider.ts';
import { take, withUnknown } from '../store/ops.ts';
import type { TaskRow } from '../store/rows.ts';
import { taskChunks } from '../store/task-chunks.ts';
import type { StoreView } from '../store/view.ts';
import { addressKey, type AddressPool } from './address-pool.ts';
import { attachmentsOf } from './attachments.ts';
import { putTaskNetwork, readTaskNetwork, releaseDraft } from './drafts.ts';
import type { Heir } from './ended-tasks.ts';
import { addressSpace } from './spaces.ts';
import { inOrder, type UnallocatedGroup } from './unallocated-tasks.ts';

export interface TaskInput {
  readonly view: StoreView;
  readonly pool: AddressPool;
  /** Tasks of one service that have no addresses yet. */
  readonly waiting: readonly UnallocatedGroup[];
  /** Those of them whose slot has kept addresses, at most one for each slot. */
  readonly heirs: readonly Heir[];
  /** Returns the service's own allocation error if it applies to the tasks of a spec version, or else an empty string. */
  readonly refusal: (specVersion: number) => string;
}

/** The planned addresses of a task, or its allocation error. */
interface TaskPlan {
  readonly task: TaskRow;
  readonly network: TaskNetwork;
  /** The ended tasks of the slot whose addresses the same change set releases. */
  readonly donors: readonly TaskRow[];
}

/**
 * Allocates an address in each of its networks for every waiting task, lowest slot first. May
 * return several change sets.
 */
export function planTasks(
  input: TaskInput,
  now: DecideTime,
  budget: Budget,
): { readonly sets: readonly Draft[]; readonly more: boolean } {
  const sets: Draft[] = [];
  for (const chunk of taskChunks(newsOf(input, now), addressesOf)) {
    sets.push(draftOf(input.view, chunk));
    if (!budget.spend(chunk.length)) return { sets, more: true };
  }
  return { sets, more: false };
}

/**
 * Yields the plans that differ from what is stored. An unchanged error costs no budget, so it
 * cannot starve the tasks behind it.
 */
function* newsOf(input: TaskInput, now: DecideTime): Generator<TaskPlan, undefined> {
  // Errors by spec version. Nothing is released to other slots during a decision, so once a task
  // fails, later tasks of the same spec fail too, unless their slot has kept an address.
  const refusals = new Map<number, string>();
  const refusalOf = (version: number): string =>
    input.refusal(version) || (refusals.get(version) ?? '');
  const isKnown = ({ specVersion, error }: UnallocatedGroup): boolean =>
    error !== '' && error === refusalOf(specVersion);
  const served = new Set<string>();
  for (const heir of input.heirs) {
    const plan = planHeir(input, heir, now);
    if (plan === undefined) continue;
    served.add(heir.task.id);
    yield plan;
  }
  for (const task of inOrder(input.waiting, isKnown)) {
    if (served.has(task.id)) continue;
    const { version } = task.revision;
    const error = refusalOf(version);
    const network = networkOf(
      task,
      error === '' ? grantFor(input, task, { ended: [], now }) : { error },
    );
    refusals.set(version, network.error);
    if (network.error === '' || network.error !== task.networkError)
      yield { task, network, donors: [] };
  }
  return undefined;
}

/** An heir that must wait takes over the addresses that it needs, and the slot releases the others. */
function planHeir(input: TaskInput, { task, ended }: Heir, now: DecideTime): TaskPlan | undefined {
  const { view } = input;
  if (input.refusal(task.revision.version) !== '') return undefined;
  const network = networkOf(task, grantFor(input, task, { ended, now }));
  const heldBy = ({ id }: TaskRow, among: TaskRow['addresses']): TaskRow['addresses'] =>
    among.filter((one) => view.claimOwner(addressSpace(one.networkId), addressKey(one)) === id);
  if (network.error === '')
    return {
      task,
      network,
      donors: ended.filter((old) => heldBy(old, network.addresses).length > 0),
    };
  const attachments = attachmentsOf(view, task.revision.spec);
  if (ended.length === 0 || attachments.kind === 'missing') return undefined;
  const kept = [task, ...ended].flatMap((one) => heldBy(one, one.addresses));
  const addresses = attachments.networks.flatMap(
    ({ id }) => kept.find(({ networkId }) => networkId === id) ?? [],
  );
  return { task, network: { ...network, addresses }, donors: ended };
}

function addressesOf({ network, donors }: TaskPlan): readonly unknown[] {
  return [...network.addresses, ...donors.flatMap(({ addresses }) => addresses)];
}

function networkOf(task: TaskRow, fields: Partial<TaskNetwork>): TaskNetwork {
  return withUnknown(
    newTaskNetwork({ addresses: task.addresses, ...fields }),
    task.unknown?.network,
  );
}

function draftOf(view: StoreView, plans: readonly TaskPlan[]): Draft {
  const isGranted = plans.some(({ network }) => network.error === '');
  const release = releaseDraft(
    view,
    plans.flatMap(({ donors }) => donors),
  );
  const taken = plans.flatMap(({ task, network }) =>
    network.addresses.map((address) =>
      take(addressSpace(address.networkId), addressKey(address), task.id),
    ),
  );
  return {
    reason: isGranted ? 'tasks allocated' : 'tasks cannot be allocated',
    reads: [...release.reads, ...plans.map(({ task }) => readTaskNetwork(task))],
    claims: [...release.claims, ...taken],
    ops: [...release.ops, ...plans.map(({ task, network }) => putTaskNetwork(task, network))],
  };
}

function grantFor(
  input: TaskInput,
  task: TaskRow,
  { ended, now }: { readonly ended: readonly TaskRow[]; readonly now: DecideTime },
): Partial<TaskNetwork> {
  const attachments = attachmentsOf(input.view, task.revision.spec);
  if (attachments.kind === 'missing') return { error: attachments.error };
  const grant = input.pool.grant(attachments.networks, task.id, task.addresses, ended);
  if (grant.kind === 'refused') return { error: grant.error };
  return { addresses: grant.addresses, allocatedAtMs: Math.max(1, now.clusterMs) };
}
