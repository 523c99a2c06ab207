import { reasonAs } from '../../../common/pure/cluster/reason-formats.ts';
import type { Op } from '../../../proto/gen/changeset.ts';
import {
  NodeState,
  type NodeStatus,
  UpdateState,
  type NodeMachines,
} from '../../../proto/gen/objects.ts';
import type { NodeSpec, ServiceSpec } from '../../../proto/gen/specs.ts';
import { isScheduled } from '../../specs/services/cron-labels.ts';
import { isJobSpec } from '../../store/job.ts';
import { hasFeature } from '../../store/levels.ts';
import type { ServiceRow } from '../../store/rows.ts';
import type { codedSentences } from './codes.ts';
import { isSameSpec } from '../../store/earlier-spec.ts';
import { keyChanges } from './key-changes.ts';
import { nodeChanges } from './spec-changes.ts';
import { describeImpairment } from '../../lifecycle/node-health.ts';

// The timeline stores ids and the names of facets, but no values. Facts that the store overwrites or deletes are therefore written into
// the change set's reason, as `action: detail`. Earlier releases stored only the action.

/** Bounds what one record adds to the timeline. */
const detailLengthMax = 200;

type FieldsOf<Text> = Text extends `${string}{${infer Name}}${infer Rest}`
  ? Record<Name, string | number> & FieldsOf<Rest>
  : object;

/** The reason of an entry in `codedSentences`. Its action is the code in words, by which the archive classifies it like any other. */
export function codedReason<Code extends keyof typeof codedSentences>(
  cluster: { readonly level: number },
  code: Code,
  fields: FieldsOf<(typeof codedSentences)[Code]>,
): string {
  const action = String(code).replaceAll('-', ' ');
  // A manager of 0.7.0 would show the JSON to users.
  if (!hasFeature(cluster, 'entryFields')) return action;
  const json = JSON.stringify(fields, (_, value: unknown) =>
    typeof value === 'string' ? clipped(value) : value,
  );
  return `${action}: ${json}`;
}

export function reasonWith(action: string, detail: string): string {
  return detail === '' ? action : `${action}: ${clipped(detail)}`;
}

function clipped(detail: string): string {
  return detail.slice(0, detailLengthMax).toWellFormed();
}

export function parseReason(reason: string): { readonly action: string; readonly detail: string } {
  const at = reason.indexOf(': ');
  if (at < 0) return { action: reason, detail: '' };
  return { action: reason.slice(0, at), detail: reason.slice(at + 2) };
}

/** The detail of an update that wrote what was already stored. `docker stack deploy` sends every object again. */
export const unchanged = 'no changes';

/** The detail of an update that wrote the same spec while an update or a rollback was paused. */
export const resumes = 'to resume its paused update';

/** The same spec still has an effect if it runs a job again or ends a pause. */
export function serviceUpdateReason(
  { current, lifecycle }: ServiceRow,
  after: ServiceSpec,
): string {
  const runsAgain = isJobSpec(after) && !isScheduled(after);
  if (runsAgain || !isSameSpec(current.spec, after)) return 'service update';
  const state = lifecycle?.updateState;
  const isPaused = state === UpdateState.paused || state === UpdateState.rollbackPaused;
  return reasonWith('service update', isPaused ? resumes : unchanged);
}

/** The reason for updating a secret or config, of which only the labels can change. */
export function labelsUpdateReason(
  kind: 'secret' | 'config',
  before: ReadonlyMap<string, string>,
  after: ReadonlyMap<string, string>,
): string {
  const [change] = keyChanges('labels', before, after);
  if (change === undefined) return reasonAs('sameLabels', kind);
  return reasonAs(kind === 'secret' ? 'secretUpdate' : 'configUpdate', clipped(change));
}

export function nodeUpdateReason(before: NodeSpec, after: NodeSpec): string {
  const changes = clipped(nodeChanges(before, after).join('; '));
  return changes === '' ? reasonAs('nodeSaved') : reasonAs('nodeUpdate', changes);
}

/** The reason for writing a node's status. It has a detail only if the node's health changed, or it has `lost` volumes. */
export function nodeStatusReason(
  before: NodeStatus | undefined,
  { op }: Op,
  lost: readonly string[] = [],
): string {
  const written = op?.kind === 'put' ? op.value.value : undefined;
  if (written?.kind !== 'nodeStatus') return reasonAs('sameNodeStatus');
  const after = written.value;
  const health = healthText(after);
  if (lost.length > 0)
    return reasonAs(
      'nodeStatus',
      clipped(
        `${health}, but its per-node data in ${lost.join(', ')} is gone, so tasks there start empty`,
      ),
    );
  if (before !== undefined && healthText(before) === health) return reasonAs('sameNodeStatus');
  return reasonAs(
    'nodeStatus',
    clipped(after.message === '' ? health : `${health} (${after.message})`),
  );
}

/** The reason of a change that the dispatcher makes to a node's machines. */
export function machinesReason(before: NodeMachines | undefined, after: NodeMachines): string {
  const known = new Set([...(before?.refused ?? []), ...(before?.undecided ?? [])]);
  const second = [...after.refused, ...after.undecided].find((one) => !known.has(one));
  if (second !== undefined) return reasonWith('node cloned', second.address);
  const isReplaced = before?.holder !== undefined && before.holder.id !== after.holder?.id;
  return isReplaced ? 'node has another machine' : reasonAs('sameNodeStatus');
}

function healthText(status: NodeStatus): string {
  const { state, description } = status;
  if (state === NodeState.nodeDown) return 'down';
  if (state !== NodeState.nodeReady) return 'not connected';
  if (description?.engineAvailable === false) return 'without its Docker Engine';
  const impairment = describeImpairment({ status });
  return impairment === '' ? 'ready' : `impaired (${impairment})`;
}

/** The reason of the empty change set that records an exec, a copy or a kill in a task of a service. */
export function accessReason(serviceId: string, text: string): string {
  return reasonAs('taskAccess', serviceId, text.toWellFormed());
}

/** Takes apart the detail of a volume's action: the names, then a place that starts with `on`, `to`, `from` or a bracket. */
export function splitVolumeDetail(detail: string): Record<'names' | 'where', string> {
  const [, names = '', where = ''] = /^(.*?)(?: ((?:on |to |from |\().*))?$/s.exec(detail) ?? [];
  return { names, where };
}
