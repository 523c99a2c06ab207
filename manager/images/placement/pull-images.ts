import type { RpcChannel } from '../../../common/ports/rpc.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { asId, type NodeId } from '../../../common/pure/ids.ts';
import { TaskState } from '../../../proto/gen/objects.ts';
import { nodeVolumesClient } from '../../../proto/rpc/volumes.ts';
import { assignmentOf } from '../../agents/dispatcher/assignment.ts';
import { nodeNameOf } from '../../specs/nodes/names.ts';
import { stopsTasks } from '../../volumes/rules/changes.ts';
import { boundUses } from '../../volumes/rules/mounts.ts';
import { tasksMounting } from '../../volumes/rules/users.ts';
import type { ProposerPort } from '../../proposer/port.ts';
import { isLive } from '../../store/task-state.ts';
import type { OperationRunner } from '../../volumes/operation.ts';
import { companionsOf } from '../../volumes/rules/groups/group-volumes.ts';
import { placedTasks } from '../../volumes/rules/groups/groups.ts';
import { deadlines } from '../../deadlines.ts';
import { runStep, type StepParts } from '../../leader/node-step.ts';

export interface PullImagesParts extends StepParts {
  readonly proposer: Pick<ProposerPort, 'view'>;
  readonly channelTo: (nodeId: NodeId) => RpcChannel;
}

/**
 * Has the destination pull the images of the running tasks before `move` begins. The pull then adds
 * nothing to the downtime, and a node that cannot get an image does not get the volume.
 *
 * This is a step of the move, and no need of `ImageFetcher`. It sends the task's assignment, which
 * can say that the node must keep its copy of a tag, and a fetch request cannot.
 */
export function afterPullingImages(parts: PullImagesParts, move: OperationRunner): OperationRunner {
  return async (run, signal) => {
    const { view } = parts.proposer;
    const nodeId = asId<'node'>(run.operation.toNodeId);
    const node = nodeNameOf(view, nodeId);
    const volumes = run.volumes.filter((volume) => !stopsTasks(volume));
    const bound = volumes
      .flatMap(({ id, home }) => tasksMounting(view, id, home.nodeId))
      .filter((task) => boundUses(view, task).length > 0);
    const following = companionsOf(view, volumes).flatMap(({ service }) =>
      placedTasks(view, service),
    );
    const running = [...bound, ...following].filter(
      (task) => isLive(task) && task.reportedState === TaskState.running,
    );
    const assignments = [...new Map(running.map((task) => [task.revision, task])).values()].map(
      (task) => assignmentOf(view, { ...task, nodeId }),
    );
    for (const assignment of assignments) {
      const pull = (inner: AbortSignal): Promise<unknown> =>
        nodeVolumesClient(parts.channelTo(nodeId))
          .pullImage({ assignment }, { signal: inner, deadlineMs: deadlines.movePullMs })
          .catch((cause: unknown) => {
            if (inner.aborted || !isShoalError(cause)) throw cause;
            const { code, message, fields } = cause;
            if (code === 'timeout') return;
            const text = `node ${node} cannot get the image of service ${assignment.serviceName}`;
            throw new ShoalError(code, `${text}: ${message}`, { cause, fields });
          });
      await runStep(
        parts,
        { nodes: [{ nodeId, nodeName: node }], repeat: 'bounded', signal },
        pull,
      );
    }
    await move(run, signal);
  };
}
