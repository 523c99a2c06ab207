// The words of docs/start/concepts.md, for `shoal help`.
import { wrap } from './topics.ts';

const concepts: ReadonlyMap<string, string> = new Map(
  Object.entries({
    node: 'A node is a Linux machine with a Docker Engine and the Shoal daemon. Every node runs containers.',
    manager: 'A manager is a node that also stores what should run. The managers elect a leader.',
    leader: 'The leader is the manager that decides where tasks run.',
    worker: 'A worker is a node that is not a manager.',
    quorum:
      'A quorum is more than half of the managers. Without one your containers keep running, but you cannot deploy, and the tasks of a lost node are not replaced.',
    context: 'A context tells the shoal command how to reach the managers of a cluster.',
    stack: 'A stack is a deployed Compose project.',
    service:
      'A service is one service of a Compose file. It has the name of its stack as a prefix, so web in shop is shop_web.',
    task: 'A task is one replica of a service: one container on one node. A task never moves, so Shoal replaces it when its node dies or its service changes.',
    plan: 'A plan says what a deploy will change, and which services will be down. "shoal deploy --plan" only prints it.',
    release:
      'A release is one change of a whole stack, which the managers carry out. If a service fails, they restore the previous release, but not its data.',
    checkpoint:
      'A checkpoint is a copy of the volumes of a stack, which a release keeps. "shoal stack rollback --data" returns to it.',
    home: 'The home of a volume is the node that has its data. A service that mounts the volume runs there.',
    drain:
      'To drain a node is to move its tasks and their volumes to other nodes, as before maintenance.',
    'published-port':
      'A published port, "ports:" in Compose, is open on every node unless it is private, and leads to the tasks of a service.',
    route:
      'A route leads a host name to a service, so several sites can share ports 80 and 443. It can get an HTTPS certificate.',
    problem:
      'A problem is something that is wrong now, such as a site that fails. "shoal status" lists the problems.',
    risk: 'A risk is what the loss of one machine would cost, such as a database without a backup. "shoal status" lists the risks.',
  }),
);

export const conceptNames: readonly string[] = ['concepts', ...concepts.keys()];

/** Defines a word, also in the plural. `concepts` stands for all of them. */
export function explainConcept(given: string): string | undefined {
  const word = given.toLowerCase().replace(/s$/, '');
  const text = word === 'concept' ? [...concepts.values()].join('\n\n') : concepts.get(word);
  return text && `${wrap(text)}\n\nRead more in the manual:\n  docs/start/concepts.md\n`;
}
