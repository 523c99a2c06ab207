import { mapInSteps, type Steps } from '../../../common/pure/steps.ts';
import { isOfStopped } from '../../stacks/rules/stopped.ts';
import { isOpen, type Member } from '../../volumes/rules/groups/group-member.ts';
import { placeOfGroup } from '../../volumes/rules/groups/group-node.ts';
import { splitsOf } from '../../volumes/rules/groups/group-splits.ts';
import { groupsAmong, placedTasks } from '../../volumes/rules/groups/groups.ts';
import { serviceSubject, type Finding, type ProblemSources } from './finding.ts';

/** Services that run apart from their placement group. A task that is stopped or being moved, or whose node is down or drained, does not count. */
export function* groupFindings({ view }: ProblemSources): Steps<readonly Finding[]> {
  const nodesOf = ({ service }: Member): readonly string[] =>
    placedTasks(view, service)
      .filter((task) => !isOfStopped(view, task))
      .filter(({ move, nodeId }) => move === undefined && isOpen(view.node(nodeId)))
      .map(({ nodeId }) => nodeId);
  const splits = yield* mapInSteps(groupsAmong(view), (services) =>
    splitsOf(view, placeOfGroup(view, services), nodesOf),
  );
  return splits.flat().map(({ service, cause, remedy }) => ({
    kind: 'group-split',
    subject: serviceSubject(service),
    cause: `service ${service.current.spec.name} ${cause}`,
    remedy,
  }));
}
