// Asks a service's nodes about its running image and the next one. A registry's lookup tells nothing but the digest.
import {
  stepBetween,
  stepText,
  tagFixesMajor,
  tagFixesVersion,
  whyForbidden,
  type VersionStep,
} from '../../../common/pure/volumes/database-versions.ts';
import { databaseAtPath, serverOfImage } from '../../../common/pure/volumes/databases.ts';
import type { ImageBuild } from '../../../proto/gen/images.ts';
import type { SeenImage } from '../../../proto/gen/objects.ts';
import { imageFetchesClient, imageOriginsClient } from '../../../proto/rpc/images.ts';
import { deadlines } from '../../deadlines.ts';
import { dataOfSpec } from '../../stacks/data/rules/data-record.ts';
import { isServerName } from '../../stacks/data/rules/database-changes.ts';
import type { TagMember } from './rules/tags.ts';
import { fetchRequestOf, imageOf } from '../rules/image-fetch.ts';
import { pinnedImage } from '../rules/image-pin.ts';
import { isDown } from '../../store/node-status.ts';
import type { ServiceRow, TaskRow } from '../../store/rows.ts';
import { isUp } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { seenDatabases } from '../../volumes/rules/databases/seen-databases.ts';
import { orUndefined } from '../../../common/run/failures.ts';
import { SingleFlight } from '../../../common/run/single-flight.ts';
import { digestOf } from '../../../common/pure/images/image-reference.ts';
import type { Move } from './plan-update.ts';
import type { NodeAccess } from '../../leader/node-step.ts';

/** Undefined if no node says. */
async function runningBuild(
  nodes: NodeAccess,
  { row }: TagMember,
  task: TaskRow | undefined = sampleTasks(nodes.view, row)[0],
): Promise<ImageBuild | undefined> {
  if (task === undefined) return undefined;
  const request = {
    image: pinnedImage(nodes.view, row.current.spec),
    containerId: isUp(task) ? task.containerId : '',
  };
  const options = { signal: nodes.signal, deadlineMs: deadlines.formerImageMs };
  return await orUndefined(
    imageOriginsClient(nodes.channelTo(task.nodeId)).readBuild(request, options),
    nodes.signal,
  );
}

/** Reads running builds, with one call for all services that are asked about at once and run the same digest on one architecture. */
export class RunningBuilds {
  readonly #flights = new SingleFlight<ImageBuild | undefined>();

  async of(nodes: NodeAccess, member: TagMember): Promise<ImageBuild | undefined> {
    const [task] = sampleTasks(nodes.view, member.row);
    if (task === undefined) return undefined;
    const image = imageOf(task.revision.spec);
    const platform = nodes.view.node(task.nodeId)?.status.description?.platform;
    // Without a digest, each container may run another image.
    const key = digestOf(image) === '' ? task.id : `${image} ${platform?.architecture}`;
    const read = (signal: AbortSignal): Promise<ImageBuild | undefined> =>
      runningBuild({ ...nodes, signal }, member, task);
    return await this.#flights.run(key, read, nodes.signal);
  }
}

/** Pulls the image to the task's node. @throws ShoalError */
async function nextBuild(
  nodes: NodeAccess,
  task: TaskRow,
  { group, digest }: Move,
): Promise<ImageBuild> {
  const channel = nodes.channelTo(task.nodeId);
  const options = { signal: nodes.signal, deadlineMs: deadlines.imageFetchMs };
  const image = `${group.tag}@${digest}`;
  await imageFetchesClient(channel).fetchImage(
    { ...fetchRequestOf(nodes.view, group.spec), image },
    options,
  );
  return await imageOriginsClient(channel).readBuild({ image, containerId: '' }, options);
}

/** Returns the new image's fingerprint, and whether the tag has changed only for platforms on which the services do not run. @throws ShoalError if the pull fails */
export async function compareBuilds(
  nodes: NodeAccess,
  move: Move,
): Promise<Partial<Pick<SeenImage, 'fingerprint' | 'sameAs'>>> {
  const samples = move.group.members.flatMap((member) =>
    sampleTasks(nodes.view, member.row).map((task) => ({ member, task })),
  );
  let same = 0;
  for (const { member, task } of samples) {
    const old = await runningBuild(nodes, member, task);
    if (old === undefined) continue;
    const { fingerprint } = await nextBuild(nodes, task, move);
    if (fingerprint !== old.fingerprint) return { fingerprint };
    same += 1;
  }
  const [sameAs, other] = new Set(move.group.members.map(({ digest }) => digest));
  return sameAs && !other && same > 0 && same === samples.length ? { sameAs } : {};
}

/** A database's one-way step, or `unknown` if it may take one. */
interface ServiceStep {
  readonly name: string;
  readonly database: string;
  readonly step: VersionStep | 'unknown';
}

/** No person has chosen a schedule's image, so it also stops at a version that it cannot tell. */
export async function whyOneWay(nodes: NodeAccess, move: Move): Promise<string | undefined> {
  const [first] = await stepsOf(nodes, move);
  if (!first) return undefined;
  const { name, database, step } = first;
  return step === 'unknown'
    ? `${name} runs ${database}, and may get another major version: the version of an image is not known.`
    : (whyForbidden(step) ?? stepText(name, step));
}

async function stepsOf(nodes: NodeAccess, move: Move): Promise<readonly ServiceStep[]> {
  const ask = async (member: TagMember): Promise<readonly ServiceStep[]> => {
    const { name, row } = member;
    const [task] = sampleTasks(nodes.view, row);
    const old = (await runningBuild(nodes, member))?.database ?? '';
    const database = old || databaseOf(nodes.view, row);
    if (!database) return [];
    const next =
      old && task ? await orUndefined(nextBuild(nodes, task, move), nodes.signal) : undefined;
    const step = stepBetween(old, next?.database ?? '');
    if (step === 'none' || (step === 'unknown' && tagFixesMajor(move.group.tag))) return [];
    return [{ name, database, step }];
  };
  if (tagFixesVersion(move.group.tag)) return [];
  // Without a volume or a host path, the new version finds no old data.
  const mayMatter = ({ row }: TagMember): boolean =>
    dataOfSpec(nodes.view, row.current.spec).length > 0;
  const servers = move.group.members.filter(
    (one) => !one.row.job && one.digest !== move.digest && mayMatter(one),
  );
  return (await Promise.all(servers.map(ask))).flat();
}

/** Names the database server that a service runs. */
function databaseOf(view: StoreView, { id, current: { spec } }: ServiceRow): string | undefined {
  const { command = [], args = [], env = [], mounts = [] } = spec.task?.container ?? {};
  return [
    serverOfImage(imageOf(spec), [...command, ...args]),
    ...seenDatabases(view, id).map(({ database }) => database),
    ...mounts.filter(({ readOnly }) => !readOnly).map(({ target }) => databaseAtPath(target, env)),
  ].find(isServerName);
}

/** One task with the service's image for each architecture, running ones first. */
function sampleTasks(view: StoreView, { id, current }: ServiceRow): readonly TaskRow[] {
  const tasks = view
    .tasksOfService(id)
    .filter(({ revision }) => imageOf(revision.spec) === imageOf(current.spec))
    .filter(({ nodeId }) => view.nodes().some((node) => node.id === nodeId && !isDown(node)))
    .toSorted(
      (left, right) =>
        Number(isUp(right)) - Number(isUp(left)) || right.createdAtMs - left.createdAtMs,
    );
  const byKind = Map.groupBy(
    tasks,
    ({ nodeId }) => view.node(nodeId)?.status.description?.platform?.architecture,
  );
  return [...byKind.values()].flatMap((all) => all.slice(0, 1));
}
