import { wireGuardPort } from '../../common/pure/net/data-plane.ts';
import { MeshStage, type MeshState } from '../../proto/gen/objects.ts';
import type {
  EncryptionObstacle,
  EncryptionStatus,
  NodeEncryption,
} from '../../proto/http/encryption.ts';
import { dataPathPortOf, meshOf, sendsEncrypted } from '../specs/nodes/mesh.ts';
import { nodeName } from '../specs/nodes/names.ts';
import { isDown } from '../store/node-status.ts';
import { compareText } from '../store/order.ts';
import type { NodeRow } from '../store/rows.ts';
import type { StoreView } from '../store/view.ts';
import { delayOf, faultOf, hasArrived, summarize, type Obstacle } from './obstacles.ts';
import { isTest, nodesBehind } from './stages.ts';
import { deadlines } from '../deadlines.ts';

/** How long a node that has joined or restarted may take to report its tunnels. */
const startMs = 30_000;

/** What the nodes do in the present stage of a switch. */
export function stepText(mesh: MeshState): string {
  const { stage, wanted } = mesh;
  if (isTest(mesh)) return wanted ? 'testing the tunnels' : 'testing the clear paths';
  if (stage === MeshStage.meshEncrypted) return 'closing the clear paths';
  if (stage === MeshStage.meshClear) return 'closing the tunnels';
  if (stage === MeshStage.meshTesting) return 'moving traffic out of the tunnels';
  return wanted ? 'moving traffic into the tunnels' : 'opening the clear paths';
}

/** Why a switch does not continue without the user. A test ends by itself. */
export function holdOf(view: StoreView, nowMs: number): Obstacle | undefined {
  const mesh = meshOf(view);
  if (!mesh.switching || isTest(mesh)) return undefined;
  const isLate = nowMs - mesh.sinceMs >= deadlines.meshStageMs;
  const holding = nodesBehind(view, mesh).filter((node) => isLate || isDown(node));
  return summarize(holding.map(delayOf));
}

/** The running nodes that do not encrypt although the cluster does. */
export function failingNodes(view: StoreView, nowMs: number): readonly NodeRow[] {
  if (!sendsEncrypted(view)) return [];
  const mesh = meshOf(view);
  return view.nodes().filter((node) => {
    if (isDown(node) || node.status.description === undefined) return false;
    if (hasArrived(node, mesh)) return false;
    return faultOf(node) !== undefined || (!mesh.switching && nowMs - node.updatedAtMs >= startMs);
  });
}

export function encryptionStatus(view: StoreView, nowMs: number): EncryptionStatus {
  const mesh = meshOf(view);
  const { switching, failure, remedy } = mesh;
  const obstacle = switching
    ? holdOf(view, nowMs)
    : summarize(failingNodes(view, nowMs).map(delayOf));
  return {
    State: stateOf(mesh, obstacle),
    Step: switching ? stepText(mesh) : undefined,
    Port: wireGuardPort(dataPathPortOf(view)),
    Obstacle: obstacle && obstacleView(obstacle),
    Failure: failure === '' ? undefined : obstacleView({ cause: failure, remedy }),
    Unconnected: mesh.unconnected || undefined,
    Nodes: view
      .nodes()
      .map((node) => nodeView(view, node))
      .toSorted((left, right) => compareText(left.Name, right.Name)),
  };
}

function stateOf(mesh: MeshState, obstacle: Obstacle | undefined): EncryptionStatus['State'] {
  if (mesh.switching) return mesh.wanted ? 'turning-on' : 'turning-off';
  if (!mesh.wanted) return 'off';
  return obstacle ? 'degraded' : 'on';
}

function obstacleView({ cause, remedy }: Obstacle): EncryptionObstacle {
  return { Cause: cause, Remedy: remedy };
}

function nodeView(view: StoreView, node: NodeRow): NodeEncryption {
  const Error = faultOf(node)?.cause;
  return { ID: node.id, Name: nodeName(node), Sends: trafficOf(view, node), Error };
}

function trafficOf(view: StoreView, node: NodeRow): NodeEncryption['Sends'] {
  const report = node.status.description?.mesh;
  const isInDoubt = sendsEncrypted(view) && (report === undefined || faultOf(node) !== undefined);
  if (isDown(node) || isInDoubt) return 'unknown';
  return report && report.stage >= MeshStage.meshSending ? 'encrypted' : 'clear';
}
