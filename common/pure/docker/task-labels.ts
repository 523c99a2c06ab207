/**
 * Labels that swarm mode puts on a task's container. Shoal uses them to adopt containers after a
 * restart and to match engine events to tasks.
 */
export const taskLabels = {
  nodeId: 'com.docker.swarm.node.id',
  serviceId: 'com.docker.swarm.service.id',
  serviceName: 'com.docker.swarm.service.name',
  task: 'com.docker.swarm.task',
  taskId: 'com.docker.swarm.task.id',
  taskName: 'com.docker.swarm.task.name',
} as const;

/** With the node's id, the name of the short-lived container from which a node reads its engine's log settings. */
export const logProbePrefix = 'shoal-log-settings-';

/** The name under which a replaced container is kept for its files. Labels cannot change, so only this name sets it apart from its task. */
export function keptName(taskName: string, containerId: string): string {
  return `${taskName}.kept-${containerId.slice(0, 12)}`;
}

export function isKeptName(name: string): boolean {
  return /\.kept-[\da-f]{12}$/.test(name);
}
