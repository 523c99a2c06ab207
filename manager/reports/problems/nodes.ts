import { floorRelease } from '../../../common/pure/cluster/feature-levels.ts';
import { isBelowFloor } from '../../store/levels.ts';
import { boundedWarnings } from '../../../common/pure/host/node-warnings.ts';
import { NodeState } from '../../../proto/gen/objects.ts';
import { NodeAvailability, NodeRole } from '../../../proto/gen/specs.ts';
import { nodeName, nodeRef } from '../../specs/nodes/names.ts';
import { engineMoveHint } from '../timeline/engine-outage.ts';
import { reviveNode } from '../explain/remedies.ts';
import { awaitReturn, bringBack } from '../../volumes/rules/copies.ts';
import { asksForReboot } from '../../specs/nodes/reboot.ts';
import { hasJoinedAgain } from '../../store/node-machines.ts';
import { shownStatus, isDown } from '../../store/node-status.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { nodeSubject, type Finding, type ProblemSources } from './finding.ts';
import { healthOf } from '../../lifecycle/node-health.ts';

/** How long a node may take to connect after it joined or was promoted. */
const connectingMs = 30_000;

/** Nodes that are not ready, and the warnings of nodes. */
export function nodeFindings(sources: ProblemSources): readonly Finding[] {
  const { view, nodeId, warnings } = sources;
  const nodes = view.nodes();
  const readyNames = new Set(
    nodes.filter(({ status }) => status.state === NodeState.nodeReady).map(nodeName),
  );
  const hint = movedManagerHint(nodes);
  return nodes.flatMap((node) => [
    ...notReady(node, sources, readyNames, hint),
    ...drainedForReboot(view, node),
    // This manager knows its own warnings sooner, and also while it cannot write.
    ...warned(node, node.id === nodeId ? warnings : reportedWarnings(node)),
  ]);
}

function warned(node: NodeRow, all: readonly string[]): readonly Finding[] {
  const warnings = boundedWarnings(all);
  if (warnings.length === 0) return [];
  const cause = `node ${nodeName(node)}: ${warnings.join('; ')}`;
  return [{ kind: 'node-warning', subject: nodeSubject(node), cause, warnings, remedy: '' }];
}

/** The last report of a node that is not ready may be out of date. */
function reportedWarnings({ status: { state, description } }: NodeRow): readonly string[] {
  return state === NodeState.nodeReady ? (description?.warnings ?? []) : [];
}

function drainedForReboot(view: StoreView, node: NodeRow): readonly Finding[] {
  if (!asksForReboot(node.spec)) return [];
  const name = nodeName(node);
  const cause = `node ${name} is drained for a reboot, and its tasks with local data wait for it`;
  const remedy = `if "shoal cluster reboot" was interrupted, run it again, or run "shoal node update --availability active ${nodeRef(view, node)}"`;
  return [{ kind: 'reboot-unfinished', subject: nodeSubject(node), cause, remedy }];
}

/** Workers cannot learn the new address of the only manager, so they all go down. */
function movedManagerHint(nodes: readonly NodeRow[]): string {
  const [only, second] = nodes.filter(({ lifecycle }) => lifecycle.role === NodeRole.manager);
  if (only === undefined || second !== undefined) return '';
  return `. If the manager's address has changed, restart that node's daemon with --managers ${only.lifecycle.managerAddress} (SHOAL_MANAGERS in /etc/default/shoal)`;
}

function notReady(
  node: NodeRow,
  { view, nowMs }: ProblemSources,
  readyNames: ReadonlySet<string>,
  hint: string,
): readonly Finding[] {
  if (isBelowFloor(node.status.description)) return [refusedNode(view, node)];
  const { state, message } = shownStatus(node.status);
  if (state === NodeState.nodeReady) return [];
  if (state !== NodeState.nodeDown && isConnecting(node, nowMs)) return [];
  const name = nodeName(node);
  const isDrained = node.spec.availability === NodeAvailability.drain;
  const what = state === NodeState.nodeDown ? 'down' : 'not connected';
  const kind = isDrained ? 'drained-node-down' : 'node-down';
  const about = { kind, subject: nodeSubject(node), sinceMs: node.updatedAtMs } as const;
  const cause = `${isDrained ? 'drained ' : ''}node ${name} is ${what}${message === '' ? '' : `: ${message}`}`;
  if (healthOf(node) === 'suspect') return [{ ...about, cause, remedy: awaitReturn(name) }];
  if (isDown(node) && readyNames.has(name)) return [{ ...about, ...oldEntry(view, node) }];
  const isConnected = node.status.state === NodeState.nodeReady;
  const isSilent = !isConnected && node.lifecycle.role === NodeRole.worker;
  const remedy = `${isConnected ? reviveNode(node).description : bringBack(name)}, or, if it is gone for good, replace it with "shoal cluster rm ${nodeRef(view, node)}" and "shoal cluster up NEW-HOST"${isSilent ? hint : engineMoveHint(view, node)}`;
  return [{ ...about, cause, remedy }];
}

/** The node has no session, also while it still counts as ready. */
function refusedNode(view: StoreView, node: NodeRow): Finding {
  const name = nodeName(node);
  return {
    kind: 'node-down',
    subject: nodeSubject(node),
    cause: `node ${name} runs a release of Shoal before ${floorRelease}, which the managers refuse`,
    remedy: `upgrade Shoal on ${name}, or, if it is gone for good, run "shoal cluster rm ${nodeRef(view, node)}"`,
  };
}

/** Describes a node that is down, and whose name a ready node has. A clone can look like the same machine, so the remedy always warns. */
function oldEntry(view: StoreView, node: NodeRow): Pick<Finding, 'cause' | 'remedy'> {
  const name = nodeName(node);
  const holder = node.machines?.holder;
  const labels = node.spec.labels.size > 0 ? 'give its labels to the other node, and ' : '';
  return {
    cause:
      holder !== undefined && hasJoinedAgain(view, node, holder)
        ? `node ${name} has joined again, and its old entry ${node.id} is down`
        : `node ${name} (${node.id}) is down, and another node has its name`,
    remedy: `check the machine at ${node.status.address}, which may still run: if it is a separate machine, bring it back, and give one of the two another host name. Only if it has joined again or is gone for good, ${labels}run "shoal cluster rm ${node.id}"`,
  };
}

export function isConnecting({ status, updatedAtMs }: NodeRow, nowMs: number): boolean {
  return status.state !== NodeState.nodeDown && nowMs - updatedAtMs < connectingMs;
}
