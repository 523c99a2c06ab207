import type { WalkCluster } from './cluster.ts';

/** The names that the services of a stack's site and database may have. A site needs its database. */
export function servicesBehind(stack: string, role: 'web' | 'db'): readonly string[] {
  return [...(role === 'web' ? ['web'] : []), 'db', 'database'].map((name) => `${stack}_${name}`);
}

/** The nodes that have a task of these services. All of them if no manager answers, or if a task's node is gone. */
export async function nodesOf(
  cluster: WalkCluster,
  names: readonly string[],
): Promise<readonly string[]> {
  const lists = await Promise.all(['/services', '/tasks', '/nodes'].map((one) => cluster.get(one)));
  if (lists.includes(undefined)) return cluster.nodeNames;
  const [services, tasks, nodes] = lists;
  const ids = new Set(services.filter(({ Spec }) => names.includes(Spec.Name)).map(({ ID }) => ID));
  return tasks
    .filter(
      ({ ServiceID, NodeID, Status }) =>
        ids.has(ServiceID) && NodeID && !/shutdown|failed/.test(Status.State),
    )
    .flatMap(
      ({ NodeID }) =>
        nodes.find(({ ID }) => ID === NodeID)?.Description?.Hostname ?? cluster.nodeNames,
    );
}
