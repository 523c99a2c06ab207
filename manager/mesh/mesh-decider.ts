import { Table, type MeshState } from '../../proto/gen/objects.ts';
import { reasonWith } from '../reports/timeline/reasons.ts';
import { canEncrypt, meshOf } from '../specs/nodes/mesh.ts';
import { noDecision, type Decider, type DecideTime, type Decision } from '../store/decider.ts';
import type { StoreEvent } from '../store/events.ts';
import { isDown } from '../store/node-status.ts';
import type { StoreView } from '../store/view.ts';
import { delayOf, obstacleOf, summarize, type Obstacle } from './obstacles.ts';
import { hasTested, judgeClearPaths, judgeTunnels } from './path-test.ts';
import {
  advance,
  isTest,
  meshWrite,
  nextStage,
  nodesBehind,
  participants,
  turn,
} from './stages.ts';
import { stepText } from './status.ts';
import { deadlines } from '../deadlines.ts';

const scope: readonly string[] = ['cluster'];

/** How long a node may retry before its error ends a test. */
const retryMs = 15_000;

interface Step {
  readonly reason: string;
  readonly mesh: MeshState;
}

/**
 * Walks the cluster through the stages between clear and encrypted traffic. A failed test reverses the switch before any
 * traffic has changed its way. After the test, the switch only waits for a node that fails.
 *
 * Pure. All progress is stored, so a new leader continues.
 */
export class MeshDecider implements Decider {
  readonly name = 'mesh';
  readonly derivedIndex: undefined = undefined;

  keysOf({ table }: StoreEvent, view: StoreView): readonly string[] {
    const isRelevant = table === Table.nodes || table === Table.clusters;
    return isRelevant && meshOf(view).switching ? scope : [];
  }

  allKeys(view: StoreView): Iterable<readonly string[]> {
    return meshOf(view).switching ? [scope] : [];
  }

  decide(view: StoreView, _key: string, { nowMs, clusterMs }: DecideTime): Decision {
    const cluster = view.cluster();
    const mesh = meshOf(view);
    if (cluster === undefined || !mesh.switching) return noDecision;
    const step = (isTest(mesh) ? afterTest : afterStage)(view, mesh, clusterMs);
    if (step) return { ...noDecision, sets: [meshWrite(cluster, step.reason, step.mesh)] };
    const ageMs = clusterMs - mesh.sinceMs;
    const dueMs = [retryMs, deadlines.meshStageMs].find((limitMs) => limitMs > ageMs);
    return { ...noDecision, wakeAtMs: dueMs === undefined ? undefined : nowMs + dueMs - ageMs };
  }
}

function afterStage(view: StoreView, mesh: MeshState, nowMs: number): Step | undefined {
  const leavesBehind = mesh.forced && nowMs - mesh.sinceMs >= retryMs;
  if (!leavesBehind && nodesBehind(view, mesh).length > 0) return undefined;
  if (nextStage(mesh) !== undefined) return forward(mesh, nowMs);
  const done = { ...mesh, switching: false, forced: false };
  return mesh.wanted
    ? { reason: 'traffic encrypted', mesh: done }
    : { reason: 'traffic in clear', mesh: done };
}

function afterTest(view: StoreView, mesh: MeshState, nowMs: number): Step | undefined {
  const ageMs = nowMs - mesh.sinceMs;
  const nodes = participants(view, mesh);
  const judged = nodes.filter((node) => ageMs >= retryMs || isDown(node) || !canEncrypt(node));
  const obstacle = summarize(judged.flatMap((node) => obstacleOf(node) ?? []));
  if (obstacle) return back(mesh, obstacle, nowMs);
  const behind = nodesBehind(view, mesh);
  const judge = mesh.wanted ? judgeTunnels : judgeClearPaths;
  const verdict = behind.length === 0 ? judge(view, nodes) : undefined;
  if (verdict?.failure) return back(mesh, verdict.failure, nowMs);
  if (verdict) return forward({ ...mesh, unconnected: verdict.unconnected }, nowMs);
  if (ageMs < deadlines.meshStageMs) return undefined;
  const late = behind.length > 0 ? behind : nodes.filter((node) => !hasTested(node));
  const delay = summarize(late.map(delayOf));
  return delay && back(mesh, delay, nowMs);
}

function forward(before: MeshState, nowMs: number): Step {
  const mesh = advance(before, nowMs);
  return { reason: reasonWith('encryption step', stepText(mesh)), mesh };
}

function back(mesh: MeshState, { cause, remedy }: Obstacle, nowMs: number): Step {
  return {
    reason: reasonWith('encryption switch failed', cause),
    mesh: turn({ ...mesh, failure: cause, remedy }, !mesh.wanted, nowMs),
  };
}
