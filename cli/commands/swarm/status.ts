import { formatRfc3339, parseRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import type { Node, Service, Task } from '../../../proto/http/docker-objects.ts';
import { problemId, problemKinds, type Problem } from '../../../proto/http/problems.ts';
import type { Risk } from '../../../proto/http/risks.ts';
import type { Sparse } from '../../../proto/http/sparse.ts';
import type { VolumeProblem } from '../../../proto/http/volume-problem.ts';
import { askHealthyStacks } from './healthy-stacks.ts';
import { renderStatus } from './render/status.ts';
import { textAt } from '../../render/json-fields.ts';
import { printable } from '../../render/text.ts';
import {
  isJob,
  readInfo,
  readNode,
  readService,
  readTask,
  type InfoView,
  type ServiceView,
} from '../../render/views.ts';
import { CliError, type CommandContext, DaemonError } from '../context.ts';
import { askList, getDocker, printJson, unlessRefused } from '../resources.ts';
import { callRoute } from '../shoal-api.ts';
import { countCauses } from '../../../proto/http/problem-groups.ts';
import { askName } from '../cluster-name.ts';

interface StatusFlags {
  readonly json?: boolean;
  readonly check?: boolean;
  readonly all?: boolean;
}

interface Lists {
  readonly nodes: readonly Sparse<Node>[];
  readonly services: readonly Sparse<Service>[];
  readonly tasks: readonly Sparse<Task>[];
  readonly volumeProblems: readonly VolumeProblem[];
}

const noLists: Lists = { nodes: [], services: [], tasks: [], volumeProblems: [] };

/** The most services that one request names in its filter, which is part of the URL. */
const filterServicesMax = 100;

/** With more services than this, a terminal gets one line for all healthy stacks. */
const unfoldedServicesMax = 20;

const clockSlackMs = 600_000;

/**
 * `status`: prints a summary of this node, its swarm, the services and the manager's list of
 * problems and risks. With `--json` it prints the API's responses.
 *
 * If the swarm cannot be queried, as when it has no leader, the node's status and the problems are
 * still printed.
 * @throws DaemonError after printing, if the swarm returned an error; CliError if `--check` fails.
 */
export async function runStatus(
  context: CommandContext,
  flags: StatusFlags,
  signal: AbortSignal,
): Promise<void> {
  const answer = await getDocker(context.api, '/info', signal);
  const info = readInfo(answer);
  noteClock(context, textAt(answer, 'SystemTime'));
  const isAsked = info.swarmState === 'active' && info.isManager;
  const stacks = answer?.TokenStacks?.join(', ');
  const [lists, listed, risks, restore, encryption, addresses, name, maintenance] = isAsked
    ? await Promise.all([
        orRefusal(askSwarm(context, flags, signal)),
        orRefusal(callRoute(context, 'GET /shoal/problems', {}, signal)),
        stacks === undefined ? askRisks(context, signal) : undefined,
        // Only a cluster that comes from a restore responds.
        unlessRefused(callRoute(context, 'GET /shoal/restore', {}, signal)),
        unlessRefused(callRoute(context, 'GET /shoal/encryption', {}, signal)),
        unlessRefused(callRoute(context, 'GET /shoal/addresses', {}, signal)),
        askName(context, signal),
        unlessRefused(callRoute(context, 'GET /shoal/maintenance', {}, signal)),
      ])
    : [noLists];
  const { nodes, services, tasks, volumeProblems } = lists instanceof DaemonError ? noLists : lists;
  const isRehearsal = restore?.Rehearsal;
  const refusal = [lists, listed].find((one) => one instanceof DaemonError);
  const known = listed instanceof DaemonError ? undefined : listed;
  const nowMs = context.clock.wallMs();
  const problems = known ?? ownProblems(info, nowMs);
  if (flags.json === true) {
    printJson(context, {
      ClusterName: name,
      Info: answer,
      Nodes: nodes,
      Services: services,
      Tasks: tasks,
      VolumeProblems: volumeProblems,
      Problems: problems,
      Risks: risks,
      Rehearsal: isRehearsal,
      Encryption: encryption,
      Addresses: addresses,
      Maintenance: maintenance,
    });
  } else {
    const isKnown = known !== undefined && refusal === undefined;
    const isLong = services.length > unfoldedServicesMax && context.sinks.out.isTerminal;
    const foldable = isLong && isKnown && flags.all !== true;
    const healthy = foldable
      ? await orRefusal(askHealthyStacks(context, services, problems, signal))
      : [];
    const views = {
      cluster: isAsked ? clusterFact(context, name) : undefined,
      folded: healthy instanceof DaemonError ? [] : healthy,
      nodes: nodes.map(readNode),
      services: await shownServices(context, { nodes, services }, signal),
      tasks: tasks.map(readTask),
      all: flags.all,
    };
    const facts = { info, isRehearsal, encryption, addresses, maintenance, nowMs, isKnown };
    context.out(renderStatus({ ...facts, ...views, problems, risks, volumeProblems }));
  }
  if (stacks !== undefined)
    context.err(
      `This token is limited to ${printable(stacks)}. Other stacks, the problems of nodes, and risks are not shown.\n`,
    );
  if (refusal !== undefined) throw refusal;
  if (flags.check === true) check(info, problems);
}

function clusterFact({ api }: CommandContext, name: string | undefined): string | undefined {
  if (api.target === undefined || name) return name;
  const { context, host } = api.target.place();
  const place = context === undefined ? host : `context "${context}"`;
  return name === undefined ? place : `${place}; give it a name with "shoal cluster rename NAME"`;
}

/** A cluster cannot tell that all its clocks are wrong. Either side may be at fault here, so this is no problem. */
function noteClock(context: CommandContext, systemTime: string): void {
  const ownMs = context.clock.wallMs();
  const nodeMs = parseRfc3339(systemTime) ?? ownMs;
  if (Math.abs(nodeMs - ownMs) <= clockSlackMs) return;
  const [node, own] = [nodeMs, ownMs].map((ms) => formatRfc3339(ms - (ms % 1000)));
  context.err(`The node's clock says ${node}, but this computer's says ${own}.\n`);
}

/** A node that cannot tell whether its swarm works fails the check too. A worker checks only itself. */
function check(info: InfoView, problems: readonly Problem[]): void {
  const length = countCauses(problems);
  if (length > 0) throw new CliError(`${String(length)} ${length === 1 ? 'problem' : 'problems'}`);
  if (problems.length > 0) throw new CliError('maintenance is in progress');
  if (info.swarmState !== 'active') throw new CliError(`the swarm state is ${info.swarmState}`);
}

/** The error and the warnings that a node reports of itself, for when no manager lists the problems. */
function ownProblems(info: InfoView, nowMs: number): readonly Problem[] {
  const Subject = { Type: 'node', ID: info.nodeId, Name: info.hostname } as const;
  const causes = [
    ['node-error', info.error],
    ['node-warning', info.warnings.join('; ')],
  ] as const;
  return causes
    .filter(([, Cause]) => Cause !== '')
    .map(([Kind, Cause]) => ({
      ID: problemId(Kind, Subject),
      Kind,
      Severity: problemKinds[Kind],
      Subject,
      Cause,
      Since: formatRfc3339(nowMs),
      Remedy: '',
    }));
}

async function askSwarm(
  context: CommandContext,
  { json = false }: StatusFlags,
  signal: AbortSignal,
): Promise<Lists> {
  const [nodes, services, volumeProblems] = await Promise.all([
    askList(context, '/nodes', {}, signal),
    askList(context, '/services', {}, signal),
    callRoute(context, 'GET /shoal/volumes/problems', {}, signal),
  ]);
  // The screen needs tasks only to show which images run during an update.
  const service = services
    .map(readService)
    .filter(({ updateState }) => updateState !== '' && !updateState.endsWith('completed'))
    .map(({ id }) => id);
  if (!json && service.length === 0) return { nodes, services, tasks: [], volumeProblems };
  const filters = json || service.length > filterServicesMax ? {} : { service };
  const tasks = await askList(context, '/tasks', filters, signal);
  return { nodes, services, tasks, volumeProblems };
}

/** The Docker API still counts the tasks of a node that is down only for lack of its engine. */
async function shownServices(
  context: CommandContext,
  { nodes, services }: Pick<Lists, 'nodes' | 'services'>,
  signal: AbortSignal,
): Promise<readonly ServiceView[]> {
  const views = services.map(readService);
  if (!nodes.some((node) => readNode(node).state === 'down')) return views;
  const conditions = await orRefusal(
    callRoute(context, 'GET /shoal/conditions', { query: {} }, signal),
  );
  if (conditions instanceof DaemonError) return views;
  const working = new Map(conditions.map(({ ID, Working }) => [ID, Working]));
  return views.map((service) => {
    const { id, status } = service;
    if (status === undefined || isJob(service)) return service;
    const running = Math.min(status.running, working.get(id) ?? Infinity);
    return { ...service, status: { ...status, running } };
  });
}

/** Undefined if the daemon cannot list them, which changes no exit code. */
async function askRisks(
  context: CommandContext,
  signal: AbortSignal,
): Promise<readonly Risk[] | undefined> {
  const answer = await orRefusal(callRoute(context, 'GET /shoal/risks', {}, signal));
  if (!(answer instanceof DaemonError)) return answer;
  context.err(`cannot list the risks: ${printable(answer.message)}\n`);
  return undefined;
}

async function orRefusal<Answer>(answer: Promise<Answer>): Promise<Answer | DaemonError> {
  try {
    return await answer;
  } catch (error) {
    if (error instanceof DaemonError) return error;
    throw error;
  }
}
