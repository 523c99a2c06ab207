// The end of a walk: the user repairs what is broken, and then removes everything.
import type { Problem } from '../../proto/http/problems.ts';
import { splitWords } from '../../cli/commands/service/spec/shell-words.ts';
import { releaseMs, type WalkCluster } from './cluster.ts';
import { stacks } from './project.ts';
import type { User } from './user.ts';
import { checkedProblems } from './advice.ts';
import { isExcused } from './excuses.ts';

const { production, preview } = stacks;
const agreeing = { saysYes: true };
/** How long a healthy cluster may take to start what it lacks, or to notice that a problem is over. */
const settleMs = 180_000;
/** The commands of remedies that change something. The user skips the others. */
const repairs =
  /^(?:volume (?:adopt|recover|move|backup|prune|rm)|node update|compose start|job run|backup --now)\b/;

/**
 * Checks invariants C2 and C7 to C9.
 * @param inspect runs while the repaired stack serves, and no fault is left
 */
export async function endWalk(
  cluster: WalkCluster,
  user: User,
  inspect: () => Promise<unknown>,
): Promise<void> {
  cluster.heal();
  const answers = async () => (await cluster.get('/nodes')) !== undefined;
  if (!(await until(cluster, settleMs, answers))) {
    cluster.fail('C2', slownessOf(cluster) ?? 'no answer', 'no manager answers');
    cluster.heal({ isTotal: true });
  }
  if (!(await until(cluster, releaseMs, () => user.isIdleSince(cluster.nowMs())))) {
    const detail = JSON.stringify(await cluster.get('/shoal/stacks')) ?? 'no manager answers';
    cluster.fail('C2', slownessOf(cluster) ?? 'unexplained', detail);
  }
  await until(cluster, settleMs, () => user.activate(agreeing).then(() => !user.drained));
  // A database that is stopped every minute would keep its site failing.
  if (user.project.db?.backupMode !== 'pause') await user.schedule('none');
  if (user.clients.has(preview)) await remove(cluster, user, preview);
  const isServing = await repair(cluster, user);
  if (isServing) await checkNoProblem(cluster, user);
  cluster.heal({ isTotal: true });
  await user.schedule('none');
  if (isServing) await inspect();
  await remove(cluster, user, production);
  for (const volume of user.revived) await user.run(['volume', 'rm', volume], agreeing);
  for (const clients of user.clients.values()) clients.end();
  await checkNothingLeft(cluster, user);
}

/** Checks invariant C8. Returns true if the stack serves. */
async function repair(cluster: WalkCluster, user: User): Promise<boolean> {
  const change = { stack: production, flags: ['--prune'] };
  const beganMs = cluster.nowMs();
  for (let round = 1; round <= 3; round += 1) {
    if (round > 1) await followRemedies(cluster, user);
    const { project } = user;
    await user.deploy(change, agreeing);
    // The user has edited the project as the verdict advised.
    if (user.project !== project) await user.deploy(change, agreeing);
    if (await until(cluster, settleMs / 3, () => serves(cluster, user))) return true;
  }
  const lacksSchema = (user.clients.get(production)?.lackedSchemaAtMs ?? -1) >= beganMs;
  const cause = lacksSchema ? 'no schema' : (slownessOf(cluster) ?? 'unexplained');
  cluster.fail('C8', cause, `${production} does not serve; ${textOf(await problemsOf(cluster))}`);
  return false;
}

async function serves(cluster: WalkCluster, { clients, project }: User): Promise<boolean> {
  const ofStack = clients.get(production);
  if (project.db && !ofStack?.hasServedSince('db', cluster.nowMs() - 5000)) return false;
  return (await ofStack?.page()) === `version ${project.web.version}`;
}

/** Checks invariant C7. */
async function checkNoProblem(cluster: WalkCluster, user: User): Promise<void> {
  const isClean = async () => (await problemsOf(cluster))?.length === 0;
  for (let round = 1; round <= 3; round += 1) {
    if (await until(cluster, settleMs / 3, isClean)) return cluster.reached('status was clean');
    await followRemedies(cluster, user);
  }
  const problems = await problemsOf(cluster);
  if (problems === undefined) cluster.fail('C7', slownessOf(cluster) ?? 'no answer', 'no answer');
  for (const problem of problems ?? []) cluster.fail('C7', problem.Kind, textOf([problem]));
}

/** Removes the replaced containers that `status` names. */
async function removeKept(cluster: WalkCluster): Promise<void> {
  if (!cluster.removeContainer || !(await cluster.leftovers()).join().includes('.kept-')) return;
  for (const { Subject, Cause } of (await checkedProblems(cluster)) ?? [])
    for (const [, id] of Cause.matchAll(/run "docker rm (\w+)"/g))
      cluster.removeContainer(Subject.Name, id);
}

/** Deletes the old copies of volumes if the warning of a full disk advises it. */
export async function pruneIfAdvised(cluster: WalkCluster, user: User): Promise<void> {
  const problems = await checkedProblems(cluster);
  if (problems?.some(({ Cause }) => Cause.includes('"shoal volume prune" frees')))
    await user.run(['volume', 'prune'], agreeing);
}

async function followRemedies(cluster: WalkCluster, user: User): Promise<void> {
  await pruneIfAdvised(cluster, user);
  await removeKept(cluster);
  for (const problem of (await problemsOf(cluster)) ?? []) {
    const command = commandOf(problem);
    if (command === undefined) continue;
    cluster.reached('a remedy was followed');
    const named = /copy[^:]* on (n\d+)/.exec(problem.Cause)?.slice(1);
    for (const node of named ?? cluster.nodeNames) {
      const words = splitWords('a remedy', command.replace('NODE', node));
      if ((await user.run(words, agreeing)).code === 0 || !command.includes('NODE')) break;
    }
  }
}

/** The first repair that a remedy names. */
function commandOf({ Remedy, Cause }: Problem): string | undefined {
  const volume = /\bvolume ([^\s,]+)/.exec(Cause)?.[1];
  if (Remedy.startsWith('repeat the restore')) return /"shoal (.+)"/.exec(Remedy)?.[1];
  if (Remedy.startsWith('repeat the move')) return `volume move ${volume} NODE`;
  if (Remedy.includes('remove the volume')) return `volume rm ${volume}`;
  const commands = [...Remedy.matchAll(/"shoal ([^"]+)"/g)].map(([, command]) => command);
  return commands.find((one) => repairs.test(one));
}

async function remove(cluster: WalkCluster, user: User, stack: string): Promise<void> {
  user.giveUp(stack);
  await until(cluster, releaseMs / 2, async () => {
    await removeKept(cluster);
    const { code, text } = await user.run(['stack', 'rm', '--volumes', stack], agreeing, { stack });
    // Two stacks that share a volume each leave it to the other.
    const shared = /^the volume (\S+) stays: it also belongs/m.exec(text)?.[1];
    if (shared !== undefined && stack !== production) return true;
    if (shared !== undefined) await user.run(['volume', 'rm', shared], agreeing);
    return code === 0 || /no stack|not found/.test(text);
  });
}

/** Checks invariant C9. */
async function checkNothingLeft(cluster: WalkCluster, user: User): Promise<void> {
  // A volume that a deploy has restored belongs to no stack until the release begins.
  const restored = user.commands
    .filter(({ words, outcome }) => words[0] === 'deploy' && outcome?.code !== 0)
    .flatMap(({ text }) => /^Restored volume (\S+)/m.exec(text)?.[1] ?? []);
  for (const name of restored) await user.run(['volume', 'rm', name], agreeing);
  // A node that was out of the cluster during a removal has joined again.
  for (const { text } of user.commands.filter(({ words }) => words.includes('--volumes')))
    for (const [, command] of text.matchAll(/joins again, delete the data with "shoal (.+)"/g))
      await user.run(splitWords('a remedy', command), agreeing);
  const hasOnlyVolumes = async () =>
    (await cluster.leftovers()).every((one) => one.startsWith('volume'));
  await until(cluster, releaseMs / 2, hasOnlyVolumes);
  if (await until(cluster, settleMs / 3, async () => (await cluster.leftovers()).length === 0))
    return cluster.reached('nothing was left');
  const left = await cluster.leftovers();
  cluster.fail('C9', left[0].split(' ')[0], left.join(', '));
}

/** Leaves out the problems that are true of a healed cluster. */
async function problemsOf(cluster: WalkCluster): Promise<readonly Problem[] | undefined> {
  const problems = await checkedProblems(cluster);
  const faults = cluster.faultsSince(cluster.nowMs() - 3_600_000);
  return problems?.filter(
    (one) =>
      !isExcused(cluster, 'C7', {
        kind: one.Kind,
        text: textOf([one]),
        nodes: [one.Subject.Name],
        faults,
      }),
  );
}

function textOf(problems: readonly Problem[] | undefined): string {
  return problems?.map(({ Cause, Remedy }) => `${Cause} (${Remedy})`).join('; ') ?? 'no answer';
}

function slownessOf(cluster: WalkCluster): string | undefined {
  return cluster.faultsSince(cluster.nowMs()).length > 0 ? 'lasting slowness' : undefined;
}

async function until(
  cluster: WalkCluster,
  limitMs: number,
  isSo: () => boolean | Promise<boolean>,
): Promise<boolean> {
  const endMs = cluster.nowMs() + limitMs;
  for (; !(await isSo()); await cluster.sleep(5000)) if (cluster.nowMs() >= endMs) return false;
  return true;
}
