import { MeshStage, type MeshState } from '../../proto/gen/objects.ts';
import { canEncrypt } from '../specs/nodes/mesh.ts';
import { nodeName } from '../specs/nodes/names.ts';
import { isDown } from '../store/node-status.ts';
import type { NodeRow } from '../store/rows.ts';

/** What keeps traffic from being encrypted or switched, and what to do. The cause names the nodes. */
export interface Obstacle {
  readonly cause: string;
  readonly remedy: string;
}

const causesMax = 10;

/** True if the node's kernel has the cluster's stage, by a report of this round. */
export function hasArrived(node: NodeRow, { stage, round }: MeshState): boolean {
  const report = node.status.description?.mesh;
  if (stage === MeshStage.meshClear) return (report?.stage ?? stage) === stage;
  return (
    canEncrypt(node) && report?.stage === stage && report.round === round && report.error === ''
  );
}

/** Why the node cannot follow a switch now. A node that is down may still run containers and send their traffic. */
export function obstacleOf(node: NodeRow): Obstacle | undefined {
  if (!isDown(node)) return faultOf(node);
  return {
    cause: `node ${nodeName(node)} is down`,
    remedy: 'start a node that is down, or remove it with "shoal node rm"',
  };
}

/** What the node itself reports against encryption. */
export function faultOf(node: NodeRow): Obstacle | undefined {
  const { description } = node.status;
  if (description === undefined) return undefined;
  const subject = `node ${nodeName(node)}`;
  if (!canEncrypt(node))
    return {
      cause: `${subject} cannot use WireGuard (${description.encryptionError})`,
      remedy:
        'install what is missing there, by hand or with "shoal cluster up HOST", which the node notices within 30 seconds',
    };
  if (!description.mesh?.error) return undefined;
  return {
    cause: `${subject} cannot set up its tunnels (${description.mesh.error})`,
    remedy: 'remove that cause on the node',
  };
}

/** Why the node has not reported the cluster's stage. */
export function delayOf(node: NodeRow): Obstacle {
  return (
    obstacleOf(node) ?? {
      cause: `node ${nodeName(node)} has not confirmed the change of its tunnels`,
      remedy: 'see "shoal status" and the log of the daemon there',
    }
  );
}

/** Joins the first few obstacles into one; undefined if there are none. */
export function summarize(obstacles: readonly Obstacle[]): Obstacle | undefined {
  if (obstacles.length === 0) return undefined;
  const shown = obstacles.slice(0, causesMax);
  const rest = obstacles.length > causesMax ? [`and ${obstacles.length - causesMax} more`] : [];
  return {
    cause: [...shown.map(({ cause }) => cause), ...rest].join('; '),
    remedy: [...new Set(shown.map(({ remedy }) => remedy))].join('; '),
  };
}
