// Judges the verdict of a deploy by what the stack's clients see.
import type { StackClients } from './clients.ts';
import type { Outcome, WalkCluster } from './cluster.ts';
import { aftermathMs, isExcused } from './excuses.ts';
import { codeOf, withoutHiddenData } from './failure-codes.ts';
import { nodesOf, servicesBehind } from './placement.ts';
import type { Defect, Project } from './project.ts';

export interface Deploy {
  readonly stack: string;
  readonly project: Project;
  readonly defect: Defect | undefined;
  readonly beganMs: number;
  /** The result of `specsOf` before it. */
  readonly specs: string | undefined;
  /** The command has warned that the site answers with a 5xx status. */
  readonly hasWarned: boolean;
  /** Another user's command may have ended the release, or replaced what it has deployed. */
  readonly isOverruled?: boolean;
}

const keptDatabase = /(\w+) stays on [^;]+; /;
const serveMs = 20_000;
/** Without faults, a release has sent its first probe after this time. */
const probedMs = 10_000;

/** What the services of a stack are to run; undefined without an answer. */
export async function specsOf(cluster: WalkCluster, stack: string): Promise<string | undefined> {
  const services = await cluster.get('/services');
  return services
    ?.map(({ Spec }) => Spec)
    .filter(({ Name }) => Name.startsWith(`${stack}_`) && !Name.includes('-run-'))
    .map(({ Name, Mode, TaskTemplate }) => JSON.stringify([Name, Mode, TaskTemplate.ContainerSpec]))
    .toSorted()
    .join('\n');
}

/**
 * The line in which a command reports the end of a release, or no text.
 * The note below it on a database that stays moves before the cause, where a schedule's verdict has it.
 */
export function verdictOf({ text }: Outcome): string {
  const [, line = '', below = ''] =
    /^(release \d+ of \S+ (?:succeeded|was rolled|failed|could not).*)([^]*)/m.exec(text) ?? [];
  const [note] = /^(?:.*; )?\w+ stays on .*/m.exec(below) ?? [];
  return note ? line.replace(': ', () => `: ${note}; `) : line;
}

/** True if the verdict names the setting that a singleton lacks. */
export function advisesStopFirst({ worker }: Project, verdict: string): boolean {
  return (
    worker?.isSingleton === true &&
    !worker.stopsFirst &&
    /(?:rolled back|stays in place).*worker failed.*order: stop-first/.test(verdict)
  );
}

/** Checks invariants C3 and C4. */
export async function judgeVerdict(
  cluster: WalkCluster,
  clients: StackClients,
  deploy: Deploy,
  verdict: string,
): Promise<void> {
  if (verdict === '') return;
  if (/^\S+ \d+ of \S+ succeeded/.test(verdict)) {
    if (!deploy.isOverruled) await checkServes(cluster, clients, deploy);
    return;
  }
  if (verdict.includes('was rolled back')) {
    await checkRestored(cluster, deploy, verdict);
    // As after a success, the user looks at the site. A rare visitor could miss that it served between two releases.
    await clients.page();
  }
  const { stack, project, defect, beganMs, isOverruled } = deploy;
  if (defect !== undefined) cluster.reached('a bad version failed');
  // The figures of the traffic may name nodes too.
  const [text] = withoutHiddenData(verdict.replace(keptDatabase, '')).split(
    /; old and new tasks together: /,
  );
  const facts = {
    text,
    isGood: defect === undefined,
    isOverruled,
    isCutByFault: cluster.hasFaultCutJob?.(stack, beganMs),
    lacksSchema: clients.lackedSchemaAtMs >= beganMs,
    isAdvised: advisesStopFirst(project, verdict),
    services: [`${stack}_${/: (\w+) /.exec(text)?.[1]}`],
    nodes: cluster.nodeNames,
    faults: cluster.faultsSince(beganMs - aftermathMs),
  };
  const cause = `${codeOf(text)} ${facts.faults.length > 0 ? 'after' : 'without'} a fault`;
  if (!isExcused(cluster, 'C4', facts)) cluster.fail('C4', cause, verdict);
}

async function checkServes(
  cluster: WalkCluster,
  clients: StackClients,
  { stack, project, defect, beganMs, hasWarned }: Deploy,
): Promise<void> {
  const hadData =
    clients.lackedSchemaAtMs < beganMs - aftermathMs &&
    clients.hadDatabase(beganMs, Math.min(cluster.nowMs(), beganMs + probedMs));
  const hadWorked = (!project.db || hadData) && clients.hasServedSince('web', beganMs);
  const endedMs = cluster.nowMs();
  const wanted = `version ${project.web.version}`;
  // A scheduled backup may stop the database just now, which C14 bounds.
  const limitMs = serveMs + (!defect && project.db?.backupMode === 'stop' ? aftermathMs : 0);
  let page: string | undefined;
  const mayWait = async (waitedMs: number): Promise<boolean> =>
    waitedMs < limitMs ||
    (!defect &&
      waitedMs < limitMs + aftermathMs + 1000 * project.web.startSeconds &&
      (await wasStoppedByMove(cluster, stack)));
  for (; await mayWait(cluster.nowMs() - endedMs); await cluster.sleep(2000)) {
    // Visits take turns among the nodes, and C14 judges one that fails alone.
    page = (await clients.page()) ?? (await clients.page());
    if (page === wanted && (!project.db || clients.hasServedSince('db', endedMs)))
      return cluster.reached('a release succeeded and served');
  }
  const isGood = defect === undefined;
  const services = servicesBehind(stack, 'web');
  const facts = {
    isGood,
    hadWorked,
    hasWarned: hasWarned && defect === 'errors',
    services,
    nodes: await nodesOf(cluster, services),
    faults: cluster.faultsSince((isGood ? endedMs : beganMs) - aftermathMs),
  };
  if (isExcused(cluster, 'C3', facts)) return;
  const schema = clients.lackedSchemaAtMs >= beganMs ? 'no schema' : 'unexplained';
  const what = page === wanted ? 'its database is down' : `its site gives ${page ?? 'errors'}`;
  cluster.fail('C3', `succeeded: ${defect ?? schema}`, `${stack} has succeeded, but ${what}`);
}

/** True if a drain's move has kept the site or its database stopped since the last release ended. C14 bounds that outage. */
async function wasStoppedByMove(cluster: WalkCluster, stack: string): Promise<boolean> {
  const endedMs = Date.parse((await cluster.get(`/shoal/stacks/${stack}`))?.Release?.EndedAt);
  return ((await cluster.get('/shoal/volumes')) ?? []).some(
    ({ Services, Operation: move }) =>
      servicesBehind(stack, 'web').some((name) => Services.includes(name)) &&
      move?.Automatic &&
      move.StoppedAt &&
      (!move.EndedAt || Date.parse(move.EndedAt) >= endedMs),
  );
}

async function checkRestored(
  cluster: WalkCluster,
  { stack, specs, project }: Deploy,
  verdict: string,
): Promise<void> {
  const now = await specsOf(cluster, stack);
  if (specs === undefined || now === undefined) return;
  // The database that the verdict names must have the new image instead, and may have a new name.
  const kept = keptDatabase.exec(verdict)?.[1];
  const isDatabase = (line: string) => /"Image":"(?:postgres|store):/.test(line);
  const others = (all: string) =>
    all
      .split('\n')
      .filter((line) => !isDatabase(line))
      .join();
  const [database, second] = now.split('\n').filter(isDatabase);
  const isKept =
    !second &&
    database?.startsWith(`["${stack}_${kept}"`) &&
    database.includes(`"Image":"${project.db?.image}`) &&
    others(now) === others(specs);
  if (kept ? isKept : now === specs) cluster.reached('a rollback restored the specs');
  else cluster.fail('C3', 'rolled back: other specs', `${stack} had\n${specs}\nand has\n${now}`);
}
