// Invariant: unless the switch is forced, every node is at `stage` or `previousStage`, which are equal or neighbours.
import { MeshStage, newMeshState, type MeshState } from '../../proto/gen/objects.ts';
import { canEncrypt } from '../specs/nodes/mesh.ts';
import type { Draft } from '../store/decider.ts';
import { isDown } from '../store/node-status.ts';
import { homeOf, putOp, readOf } from '../store/ops.ts';
import type { ClusterRow, NodeRow } from '../store/rows.ts';
import type { StoreView } from '../store/view.ts';
import { hasArrived, obstacleOf } from './obstacles.ts';

const stages = [
  MeshStage.meshClear,
  MeshStage.meshTesting,
  MeshStage.meshSending,
  MeshStage.meshEncrypted,
] as const;

/** The state of `init --encrypt`, which the first node has yet to confirm. */
export function encryptedFromStart(nowMs: number): MeshState {
  return turn(newMeshState({ stage: MeshStage.meshEncrypted }), true, nowMs);
}

/** The next stage towards what is wanted; undefined at the last. */
export function nextStage({ stage, wanted }: MeshState): MeshStage | undefined {
  return stages[stages.indexOf(stage) + (wanted ? 1 : -1)];
}

/** True if the next stage sends traffic another way, which must be proven first. */
export function isTest({ stage, wanted, forced }: MeshState): boolean {
  return !forced && stage === (wanted ? MeshStage.meshTesting : MeshStage.meshSending);
}

/** Begins a round at the next stage. */
export function advance(mesh: MeshState, nowMs: number): MeshState {
  const stage = nextStage(mesh) ?? mesh.stage;
  return { ...newRound(mesh, nowMs), stage, previousStage: mesh.stage };
}

/** Starts a switch, or reverses one. It takes the first step at once if that leaves no node two stages behind. */
export function turn(mesh: MeshState, wanted: boolean, nowMs: number): MeshState {
  const turned = { ...mesh, wanted, switching: true, unconnected: '' };
  const isSafe = !mesh.switching || nextStage(turned) === mesh.previousStage;
  return isSafe && !isTest(turned) ? advance(turned, nowMs) : newRound(turned, nowMs);
}

function newRound(mesh: MeshState, nowMs: number): MeshState {
  return { ...mesh, round: mesh.round + 1, sinceMs: Math.floor(nowMs) };
}

/** The nodes that a switch depends on. A node that cannot encrypt loses nothing when encryption ends. */
export function participants(view: StoreView, mesh: MeshState): readonly NodeRow[] {
  return view.nodes().filter((node) => {
    if (mesh.wanted) return true;
    if (mesh.forced && obstacleOf(node) !== undefined) return false;
    return canEncrypt(node) && !(mesh.stage === MeshStage.meshClear && isDown(node));
  });
}

export function nodesBehind(view: StoreView, mesh: MeshState): readonly NodeRow[] {
  return participants(view, mesh).filter((node) => !hasArrived(node, mesh));
}

export function meshWrite(cluster: ClusterRow, reason: string, mesh: MeshState): Draft {
  const facet = { ...homeOf.clusterLifecycle, key: cluster.id };
  return {
    reason,
    reads: [readOf(facet, cluster.lifecycleVersion)],
    claims: [],
    ops: [putOp(facet, { kind: 'clusterLifecycle', value: { ...cluster.lifecycle, mesh } })],
  };
}
