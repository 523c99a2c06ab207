import { nodeName } from '../../specs/nodes/names.ts';
import { frozenContainersOf } from '../../store/node-status.ts';
import { nodeSubject, type Finding, type ProblemSources } from './finding.ts';

export function frozenFindings({ view }: ProblemSources): readonly Finding[] {
  return view.nodes().flatMap((node) =>
    frozenContainersOf(node).map((id) => {
      const task = view.tasksOfNode(node.id).find(({ containerId }) => containerId === id);
      const short = id.slice(0, 12);
      const owner = task ? ` of ${task.revision.spec.name}` : '';
      return {
        kind: 'container-frozen',
        subject: nodeSubject(node),
        cause: `container ${short}${owner} on ${nodeName(node)} is still frozen after Shoal paused it to copy a volume`,
        remedy: `Shoal keeps trying. Run "docker unpause ${short}" on ${nodeName(node)}, and restart Docker there if that hangs`,
      };
    }),
  );
}
