import type { VolumeProblem } from '../../proto/http/volume-problem.ts';
import type { Json } from '../render/json-fields.ts';
import { renderStatus } from '../render/status.ts';
import { readInfo, readNode, readService, readTask } from '../render/views.ts';
import { type CommandContext, DaemonError } from './context.ts';
import { askList, isNotFound, printJson } from './resources.ts';
import { volumesPath } from './volumes.ts';

interface Lists {
  readonly nodes: readonly Json[];
  readonly services: readonly Json[];
  readonly tasks: readonly Json[];
  readonly volumeProblems: readonly VolumeProblem[];
}

const noLists: Lists = { nodes: [], services: [], tasks: [], volumeProblems: [] };

/**
 * `status`: prints a summary of this node, its swarm, the services and any problems. With `--json`
 * it prints the API's responses.
 *
 * If the swarm cannot be queried, as when it has no leader, the node's own status is still printed.
 * @throws DaemonError after printing, if the swarm returned an error.
 */
export async function runStatus(
  context: CommandContext,
  flags: { readonly json?: boolean },
  signal: AbortSignal,
): Promise<void> {
  const answer = await context.api.call({ method: 'GET', path: '/info' }, signal);
  const info = readInfo(answer);
  const isAsked = info.swarmState === 'active' && info.isManager;
  const lists = isAsked ? await askSwarm(context, signal) : noLists;
  const isRefused = lists instanceof DaemonError;
  const { nodes, services, tasks, volumeProblems } = isRefused ? noLists : lists;
  if (flags.json === true) {
    printJson(context, {
      Info: answer,
      Nodes: nodes,
      Services: services,
      Tasks: tasks,
      VolumeProblems: volumeProblems,
    });
  } else {
    const views = {
      nodes: nodes.map(readNode),
      services: services.map(readService),
      tasks: tasks.map(readTask),
      volumeProblems,
    };
    const nowMs = context.clock.wallMs();
    context.out(renderStatus({ info, ...views, nowMs, isKnown: isAsked && !isRefused }));
  }
  if (isRefused) throw lists;
}

async function askSwarm(
  context: CommandContext,
  signal: AbortSignal,
): Promise<Lists | DaemonError> {
  try {
    const [nodes, services, tasks, volumeProblems] = await Promise.all([
      askList(context, '/nodes', {}, signal),
      askList(context, '/services', {}, signal),
      askList(context, '/tasks', {}, signal),
      askVolumeProblems(context, signal),
    ]);
    return { nodes, services, tasks, volumeProblems };
  } catch (error) {
    if (error instanceof DaemonError) return error;
    throw error;
  }
}

/** A daemon of an older release lacks the route. */
async function askVolumeProblems(
  { api }: CommandContext,
  signal: AbortSignal,
): Promise<readonly VolumeProblem[]> {
  try {
    const answer = await api.call({ method: 'GET', path: `${volumesPath}/problems` }, signal);
    return answer as readonly VolumeProblem[];
  } catch (error) {
    if (isNotFound(error)) return [];
    throw error;
  }
}
