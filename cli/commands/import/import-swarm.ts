import type { Node, Swarm } from '../../../proto/http/docker-objects.ts';
import type { Info } from '../../../proto/http/docker-responses.ts';
import { printable, printableLines } from '../../render/text.ts';
import { getJson } from '../images/build/engine.ts';
import type { DockerHost } from '../images/build/host.ts';
import { confirm } from '../confirm.ts';
import { CliError, exitCodes, usageError, type CommandContext } from '../context.ts';
import { parseDurationNanoseconds } from '../service/spec/quantities.ts';
import { groupOf, type Import } from './cluster.ts';
import { joined } from './findings.ts';
import { checkHandBack, dataLeftBehind, handBack } from './hand-back.ts';
import { createObjects, moveServices } from './move.ts';
import { planImport, planUnused, type Plan } from './plan.ts';
import { recordsOf, saveRecord, setState, type MoveRecord } from './record.ts';
import { readerName } from './secrets.ts';
import { survey, type Survey } from './survey.ts';

export interface ImportFlags {
  readonly plan?: boolean;
  readonly handBack?: boolean;
  readonly timeout?: string;
  readonly yes?: boolean;
}

interface ImportArgs {
  readonly names: readonly string[];
  readonly flags: ImportFlags;
  readonly docker: Pick<DockerHost, 'openEngine'>;
}

/** Stacks that move together, with the record of their import if one has begun. */
interface Group {
  readonly names: readonly string[];
  readonly record: MoveRecord | undefined;
}

/** `import swarm` */
export async function runImportSwarm(
  context: CommandContext,
  { names, flags, docker }: ImportArgs,
  signal: AbortSignal,
): Promise<void> {
  const timeoutMs = parseDurationNanoseconds('--timeout', flags.timeout ?? '5m') / 1e6;
  if (timeoutMs <= 0) throw usageError('--timeout must be longer than 0');
  if (flags.handBack === true && names.length === 0)
    throw usageError('--hand-back needs the name of a stack');
  using swarm = await docker.openEngine(signal);
  if (swarm === undefined)
    throw new CliError(
      'cannot reach the Docker Engine: run this on a manager of the swarm, or name one in DOCKER_HOST',
    );
  const say = (line: string): void => context.err(`${printable(line)}\n`);
  const run = { ...context, swarm, timeoutMs, say };
  const secretsObstacle = await checkClusters(run, signal);
  const seen = await survey(run, signal);
  const groups = groupsOf(seen, names);
  if (flags.handBack === true) return await runHandBack(run, { seen, groups, flags }, signal);
  const open = groups.filter(({ record }) => record?.state !== 'moved');
  const plans = open.filter(({ record }) => !record).map((group) => planImport(seen, group.names));
  const unused = names.length === 0 ? [planUnused(seen)] : [];
  for (const { objects, findings } of [...plans, ...unused])
    if (secretsObstacle !== undefined && objects.secrets.length > 0)
      findings.obstacles.add(secretsObstacle);
  for (const { record } of groups) if (record) context.out(`${printable(recordLine(record))}\n`);
  const shown = [...plans, ...unused.filter(({ findings }) => findings.lines.length > 0)];
  for (const plan of shown) printPlan(run, plan);
  if (shown.some(({ findings }) => findings.obstacles.size > 0))
    throw new CliError('nothing was changed: the lines with an x prevent the import');
  if (flags.plan === true || open.length + shown.length === 0) return;
  const consequences = [
    "Each stack is down from the stop of the swarm's tasks until Shoal's have started.",
    'The swarm deletes the anonymous volumes of those tasks, also the ones that an image declares.',
  ];
  await confirm(run, { consequences, question: 'Import?', yes: flags.yes }, signal);
  for (const group of open) await importGroup(run, group, signal);
  if (unused.length > 0)
    await createObjects(run, planUnused(await survey(run, signal)).objects, signal);
  await sayWhatRemains(run, signal);
}

/** Checks that the two APIs lead to managers of two clusters. Returns why secrets cannot be read, if so. */
async function checkClusters(run: Import, signal: AbortSignal): Promise<string | undefined> {
  const info = await getJson<Info>(run.swarm, '/info', signal);
  const own = await getJson<Swarm>(run.api, '/swarm', signal);
  if (info?.Swarm?.ControlAvailable !== true)
    throw new CliError(
      'the Docker Engine is not a manager of a swarm: run this on one, or name one in DOCKER_HOST',
    );
  if ((info?.Swarm?.Cluster?.ID ?? '') === (own?.ID ?? ''))
    throw new CliError(
      "DOCKER_HOST or the Docker context leads to Shoal: name the engine of one of the swarm's managers",
    );
  const port = own?.DataPathPort;
  if (port === info?.Swarm?.Cluster?.DataPathPort)
    throw new CliError(
      `both clusters use UDP port ${port} for overlay networks: create Shoal's with another --data-path-port`,
    );
  const node = await getJson<Node>(run.swarm, `/nodes/${info?.Swarm?.NodeID ?? ''}`, signal);
  if (node?.Spec?.Availability === 'active') return undefined;
  return `a task on ${node?.Description?.Hostname ?? ''} must read the secrets: make that node active in the swarm, or use another manager`;
}

/** Without names, every stack is a group of its own. */
function groupsOf({ swarm }: Survey, asked: readonly string[]): readonly Group[] {
  const records = recordsOf(swarm.configs);
  const begun = records.flatMap(({ names }) => names);
  const known = new Set([...swarm.services.map(groupOf), ...begun]);
  known.delete(readerName);
  const unknown = asked.find((name) => !known.has(name));
  if (unknown !== undefined)
    throw new CliError(
      printable(
        `the swarm has no stack ${unknown}, and no such service outside a stack. It has: ${joined(known) || 'none'}`,
      ),
    );
  const wanted = [...(asked.length > 0 ? new Set(asked) : known)].toSorted();
  const fresh = wanted.filter((name) => !begun.includes(name));
  const together = asked.length > 0 && fresh.length > 0 ? [fresh] : fresh.map((name) => [name]);
  return [
    ...records
      .filter(({ names }) => names.some((name) => wanted.includes(name)))
      .map((record) => ({ names: record.names, record })),
    ...together.map((names) => ({ names, record: undefined })),
  ];
}

function recordLine({ names, state }: MoveRecord): string {
  const texts = {
    moved: 'already imported',
    moving: 'an interrupted import continues',
    returning: 'an interrupted hand-back continues',
  };
  return `${joined(names)}: ${texts[state]}`;
}

function printPlan({ out }: Import, { move, findings }: Plan): void {
  const lines = [`${joined(move.names) || 'Used by no service'}:`, ...findings.lines];
  out(printableLines(lines));
}

async function importGroup(run: Import, group: Group, signal: AbortSignal): Promise<void> {
  const name = printable(joined(group.names));
  const record = group.record ?? (await begin(run, group.names, signal));
  if (record === undefined) return;
  try {
    if (record.state === 'returning') throw new CliError('an earlier run began to hand it back');
    await moveServices(run, record, signal);
  } catch (error) {
    if (signal.aborted || !(error instanceof CliError)) throw error;
    run.say(`${name} was not imported: ${error.message}`);
    await handBack(run, record, signal).catch((cause: unknown) => {
      if (signal.aborted || !(cause instanceof CliError)) throw cause;
      const advice = `${name} may be down. Remove the cause, and run the command again, or with --hand-back`;
      throw new CliError(`${cause.message}\n${advice}`, exitCodes.stoppedHalfway);
    });
    throw new CliError(`${name} runs in the swarm again`, exitCodes.rolledBack);
  }
  await setState(run.swarm, record, 'moved', signal);
  run.out(`${name} runs in Shoal. Do not deploy it to the swarm any more.\n`);
}

/** Creates what the services need, and records them as they are then. Undefined if there are none. */
async function begin(
  run: Import,
  names: readonly string[],
  signal: AbortSignal,
): Promise<MoveRecord | undefined> {
  const freshPlan = async (): Promise<Plan> => {
    const plan = planImport(await survey(run, signal), names);
    if (plan.findings.obstacles.size === 0) return plan;
    printPlan(run, plan);
    throw new CliError(
      printable(`${joined(names)} still runs in the swarm: the lines with an x prevent the import`),
    );
  };
  await createObjects(run, (await freshPlan()).objects, signal);
  const { move } = await freshPlan();
  return move.services.length === 0 ? undefined : await saveRecord(run.swarm, move, signal);
}

async function runHandBack(
  run: Import,
  {
    seen,
    groups,
    flags,
  }: { readonly seen: Survey; readonly groups: readonly Group[]; readonly flags: ImportFlags },
  signal: AbortSignal,
): Promise<void> {
  const records = groups.map(({ names, record }) => {
    if (record === undefined)
      throw new CliError(printable(`${joined(names)} has not been imported`));
    checkHandBack(seen, record);
    return record;
  });
  const name = printable(joined(records.flatMap(({ names }) => names)));
  const effect = `${name} returns to the swarm with its data, and with the specs from before the import.`;
  for (const line of records.flatMap((record) => [...dataLeftBehind(seen, record)]))
    run.out(`WARNING: ${printable(line)}\n`);
  if (flags.plan === true) return run.out(`${effect}\n`);
  await confirm(run, { consequences: [effect], question: 'Hand back?', yes: flags.yes }, signal);
  for (const record of records) await handBack(run, record, signal);
  run.out(`${name} runs in the swarm again.\n`);
}

async function sayWhatRemains(run: Import, signal: AbortSignal): Promise<void> {
  const seen = await survey(run, signal);
  const left = groupsOf(seen, [])
    .filter(({ names, record }) =>
      record ? record.state !== 'moved' : planImport(seen, names).move.services.length > 0,
    )
    .flatMap(({ names }) => names);
  run.say(
    left.length > 0
      ? `Still in the swarm: ${joined(left)}`
      : 'Every service has moved. Once you no longer want to hand any back, run "docker swarm leave" on each worker\'s engine, then with --force on each manager\'s.',
  );
}
