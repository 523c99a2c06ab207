// Sends a project's commands to the cluster that the project names, and refuses any other.
import type { ComposeHost } from '../../compose/load/sources.ts';
import { loadTarget, type ProjectTarget, type Setting } from '../../compose/load/target.ts';
import { printable } from '../../render/text.ts';
import { askIdentity, clusterText } from '../cluster-name.ts';
import {
  CliError,
  type CommandContext,
  type ReachedCluster,
  type TargetChoice,
} from '../context.ts';
import type { ProjectArgs } from './find-stack.ts';

type Wanted = NonNullable<ProjectTarget['cluster']>;

/**
 * Chooses or checks the cluster, before the first request of a command that reads the project's files.
 * @throws CliError if the project means another cluster, or it is not clear which
 */
export async function reachProjectCluster(
  context: CommandContext,
  { options, host }: ProjectArgs,
  signal: AbortSignal,
): Promise<void> {
  const { cluster, setting, errors } = loadTarget(options, host);
  if (errors.length > 0) refuse(...errors);
  const { target } = context.api;
  const isGiven = target?.givenBy() !== undefined;
  const isUsual = !options.file?.length && !options.envFile?.length && !options.projectDirectory;
  if (cluster && target && !isGiven)
    await choose(context, target, { ...cluster, maySwitch: true, isUsual }, signal);
  else if (cluster) await check(context, cluster, signal);
  if (setting !== undefined) await checkSetting(context, { ...setting, isGiven }, signal);
}

/**
 * The same for a verb that takes neither `-f` nor `--env-file`. The user may have deployed with them, so the folder's cluster is only a guess:
 * a flag overrides it, and a verb that changes something never leaves the current context's cluster for it.
 */
export async function reachFolderCluster(
  context: CommandContext,
  { host, isChange }: { readonly host: ComposeHost; readonly isChange: boolean },
  signal: AbortSignal,
): Promise<void> {
  const { target } = context.api;
  const givenBy = target?.givenBy();
  if (target === undefined || givenBy?.startsWith('--') === true) return;
  const { cluster, setting, errors } = loadTarget({}, host);
  const remedy = 'To choose the cluster yourself, put --context or --host after "shoal".';
  if (givenBy !== undefined) {
    if (cluster?.isSettled === true) await check(context, cluster, signal, remedy);
  } else if (errors.length > 0) refuse(...errors, remedy);
  else if (cluster)
    await choose(context, target, { ...cluster, maySwitch: !isChange, isUsual: true }, signal);
  if (setting !== undefined && isChange)
    await checkSetting(context, { ...setting, isGiven: givenBy !== undefined }, signal);
}

/** Checks the files that a stored `COMPOSE_FILE` chooses, which are known only once a cluster has been asked. */
export async function checkStoredFiles(
  context: CommandContext,
  { options, host }: ProjectArgs,
  signal: AbortSignal,
): Promise<void> {
  if (host.stored?.values.has('COMPOSE_FILE') !== true) return;
  const { cluster, errors } = loadTarget(options, host);
  if (errors.length > 0) refuse(...errors);
  if (cluster !== undefined) await check(context, cluster, signal);
}

async function check(
  context: CommandContext,
  cluster: Wanted,
  signal: AbortSignal,
  ...remedy: readonly string[]
): Promise<void> {
  const givenBy = context.api.target?.givenBy() ?? 'the current context';
  const { Name } = await askIdentity(context, signal);
  if (Name === cluster.name) return;
  const reached = Name
    ? `the cluster ${Name}`
    : `a cluster without a name. If that is the right one, run "shoal cluster rename ${cluster.name}" on it`;
  refuse(
    `${cluster.place}: the project is for the cluster ${cluster.name}, but ${givenBy} leads to ${reached}`,
    ...remedy,
  );
}

/** Tries what the contexts remember first, so that a command does not wait for clusters that it does not need. */
async function choose(
  context: CommandContext,
  target: TargetChoice,
  { name, place, maySwitch, isUsual }: Wanted & Record<'maySwitch' | 'isUsual', boolean>,
  signal: AbortSignal,
): Promise<void> {
  // Of several contexts of one cluster, the current one goes first, and then the cluster's namesake.
  const current = currentContext(target);
  const favourites = [name, current];
  let all: readonly ReachedCluster[] = [];
  for (const isFresh of [false, true]) {
    all = await target.survey(isFresh, signal);
    const named = all.filter((one) => one.name === name);
    const rank = (one: ReachedCluster): number =>
      one.failure ? -2 : favourites.indexOf(one.context);
    const [best] = named.toSorted((left, right) => rank(right) - rank(left));
    if (best === undefined) continue;
    if (named.some(({ id }) => id !== best.id)) {
      if (!isFresh) continue;
      const contexts = named.map((one) => `"${one.context}"`).join(', ');
      refuse(
        `${place}: the contexts ${contexts} lead to different clusters named ${name}. Choose one with --context, rename one with "shoal cluster rename", or remove a context`,
      );
    }
    target.use(best.context, isUsual);
    if ((await askIdentity(context, signal)).Name !== name) continue;
    if (!all.some((one) => one.context === current && one.id !== best.id)) return;
    if (!maySwitch)
      refuse(
        `${place}: the project in this folder is for the cluster ${name}, but your current context "${current}" leads to another. Say which one you mean: begin the command with "shoal --context ${best.context}" or "shoal --context ${current}"`,
      );
    context.err(
      printable(`Using the context "${best.context}" for the project's cluster ${name}`) + '\n',
    );
    return;
  }
  refuse(
    `${place}: no context leads to a cluster named ${name}`,
    ...all.map(
      (one) =>
        `  ${one.context}: ${one.failure ?? (one.name ? `the cluster ${one.name}` : 'a cluster without a name')}`,
    ),
    `Add one with "shoal context create", or name a cluster with "shoal --context CONTEXT cluster rename ${name}".`,
  );
}

/** Undefined if the current context has been removed from the file. */
function currentContext(target: TargetChoice): string | undefined {
  try {
    return target.place().context;
  } catch (error) {
    if (error instanceof CliError) return undefined;
    throw error;
  }
}

/** An env file never chooses the daemon, but one that names another cluster was not meant for this one. */
async function checkSetting(
  context: CommandContext,
  { name, value, file, isImplicit, isGiven }: Setting & { readonly isGiven: boolean },
  signal: AbortSignal,
): Promise<void> {
  const { target } = context.api;
  const key = name === 'SHOAL_HOST' ? 'host' : 'context';
  if (target === undefined || target.place()[key] === value) return;
  const own = await askIdentity(context, signal);
  const meant = await target.ask(key === 'host' ? { host: value } : { context: value }, signal);
  if (meant !== undefined && meant.id !== '' && meant.id === own.ID) return;
  const line = `${file} sets ${name}=${value}`;
  const goes = `this command goes to the cluster ${clusterText(target, own.Name)}`;
  if (meant === undefined)
    context.err(`WARNING: ${printable(`${line}, which is none of your contexts: ${goes}`)}\n`);
  else if (isImplicit && isGiven) context.err(`WARNING: ${printable(`${line}, but ${goes}`)}\n`);
  else
    refuse(
      `${line}, but ${goes}. An env file does not choose the cluster: run the command with "shoal --context ${meant.context}", or name the cluster in x-shoal.cluster`,
      ...(meant.id === '' ? [`The cluster of ${value} could not be asked: ${meant.failure}`] : []),
    );
}

function refuse(...lines: readonly string[]): never {
  throw new CliError([...lines.map((line) => printable(line)), 'nothing was changed'].join('\n'));
}
