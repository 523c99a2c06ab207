import { joinBounded } from './format-value.ts';
import { asString, mapValue, structOf } from './value.ts';
import type { Functions, TemplateFunction, Value } from './value.ts';

/** What a template knows about the node. */
export interface TemplateNode {
  readonly nodeId: string;
  readonly hostname: string;
  readonly platform: { readonly os: string; readonly architecture: string } | undefined;
}

/** What a template knows about the task. */
export interface TemplateTask {
  readonly taskId: string;
  /** The task's slot; 0 for a task of a global service. */
  readonly slot: number;
  readonly serviceId: string;
  readonly serviceName: string;
  readonly serviceLabels: ReadonlyMap<string, string>;
}

/** Swarm mode's `join` takes the separator first, unlike the Docker CLI's. */
export const taskFunctions: Functions = new Map<string, TemplateFunction>([
  [
    'join',
    {
      arity: [1, Infinity],
      call: ([separator, ...parts]) => joinBounded(parts, asString(separator), asString),
    },
  ],
]);

/** The value of `.` in the templates of a task and of its secrets and configs. */
export function taskContext(task: TemplateTask, node: TemplateNode): Value {
  const slot = task.slot === 0 ? node.nodeId : String(task.slot);
  return structOf('Context', {
    Service: structOf('Service', {
      ID: task.serviceId,
      Name: task.serviceName,
      Labels: mapValue(task.serviceLabels),
    }),
    Node: structOf('Node', {
      ID: node.nodeId,
      Hostname: node.hostname,
      Platform: structOf('Platform', {
        Architecture: node.platform?.architecture ?? '',
        OS: node.platform?.os ?? '',
      }),
    }),
    Task: structOf('Task', {
      ID: task.taskId,
      Name: `${task.serviceName}.${slot}.${task.taskId}`,
      Slot: slot,
    }),
  });
}
