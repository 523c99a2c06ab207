// Second writers of a volume, and replicas that write to separate copies of it.
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import type { VolumeProblem } from '../../../proto/http/volume-problem.ts';
import { nodeNameOf } from '../../specs/nodes/names.ts';
import { isReporting } from '../../store/node-status.ts';
import { copyOn, homeName } from '../../volumes/rules/copies.ts';
import { firstSlotOf, isBound, usesOfTask } from '../../volumes/rules/mounts.ts';
import { describeVolume } from '../../volumes/rules/policy.ts';
import { imageVolumesOfTask } from '../../volumes/rules/slots.ts';
import { volumeRow } from '../../volumes/rules/users.ts';
import {
  allowsCopies,
  allowsWriters,
  commonMounts,
  databaseIn,
  isTranslated,
  isShipped,
  policySetting,
  replicasAtMost,
  volumeOf,
} from '../../volumes/rules/databases/writers.ts';
import type { NodeRow, ServiceRow, TaskRow } from '../../store/rows.ts';
import { isLive, isPlaced } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { isOfStopped } from '../../stacks/rules/stopped.ts';
import { candidatesOf, rivalryOf, type Candidate } from '../../volumes/rules/databases/servers.ts';

type WriterFinding = Omit<VolumeProblem, 'Services'>;

/** A service with the tasks that have a node and should run. */
interface Writer {
  readonly spec: ServiceSpec;
  readonly tasks: readonly TaskRow[];
}

export function writerFindings(
  view: StoreView,
  services: readonly ServiceRow[],
): readonly WriterFinding[] {
  const all = services.map(({ id, current: { spec } }) => ({
    id,
    spec,
    tasks: view
      .tasksOfService(id)
      .filter((task) => isLive(task) && isPlaced(task) && !isOfStopped(view, task)),
  }));
  const unasked = all.filter(({ spec }) => !allowsWriters(spec));
  const servers = unasked.flatMap((one) =>
    candidatesOf(view, one.spec, one.id).map((candidate) => ({ ...one, ...candidate })),
  );
  return [
    ...view.nodes().flatMap((node) => setAside(view, node)),
    ...all.flatMap(({ tasks }) => tasks.flatMap((task) => foreignWriters(view, task))),
    ...unasked
      .filter(({ spec }) => replicasAtMost(spec) > 1)
      .flatMap((one) => [...secondWriters(view, one), ...forks(view, one)]),
    ...all.filter(({ spec }) => !allowsCopies(spec)).flatMap((one) => imageForks(view, one)),
    ...[...Map.groupBy(servers, ({ directory }) => directory).values()].flatMap((same) =>
      same.flatMap((one, at) => same.slice(at + 1).flatMap((other) => rivals(view, one, other))),
    ),
  ];
}

function setAside(view: StoreView, { id, status }: NodeRow): readonly WriterFinding[] {
  return (status.description?.volumes?.databasesSetAside ?? []).map((path) =>
    path.endsWith('.log')
      ? finding(
          path,
          `a link or a pipe has replaced a mounted SQLite file, so its last commits are only in the write-ahead log ${path} on ${nodeNameOf(view, id)}`,
          'move the log beside the original file, as FILE-wal, and open that file with sqlite3; if the file is gone, delete the log',
        )
      : finding(
          path,
          `a mounted SQLite file was replaced, or used by several containers, so the last commits of one container are only in the copy ${path} on ${nodeNameOf(view, id)}`,
          'read them from that copy with sqlite3, and delete it; mount the directory of the database instead of its file',
        ),
  );
}

function foreignWriters(view: StoreView, task: TaskRow): readonly WriterFinding[] {
  const node = view.node(task.nodeId);
  if (!isReporting(node)) return [];
  return usesOfTask(view, task).flatMap(({ name, bond }) => {
    const container = bond === 'exclusive' && copyOn(node, name)?.foreignWriter;
    if (!container) return [];
    const where = nodeNameOf(view, node.id);
    return finding(
      name,
      `the container ${container} on ${where} has ${describeVolume(name)} mounted for writing beside the task of service ${task.revision.spec.name}`,
      `run "docker stop ${container}" on ${where}, or give that container a read-only mount`,
    );
  });
}

/** Replicas on one directory that holds a database, or that is the home of a service that is exclusive by default. */
function secondWriters(view: StoreView, { spec, tasks }: Writer): readonly WriterFinding[] {
  const crowded = [...Map.groupBy(tasks, ({ nodeId }) => nodeId)]
    .filter(([, here]) => new Set(here.map(({ slot }) => slot)).size > 1)
    .map(([nodeId]) => nodeId);
  return commonMounts(spec).flatMap((mount) => {
    const name = volumeOf(spec, mount);
    const database = databaseIn(view, spec, mount);
    const home = firstSlotOf(spec) === undefined ? undefined : volumeRow(view, name)?.home;
    const nodes = crowded.filter((id) => database !== undefined || id === home?.nodeId);
    if (nodes.length === 0) return [];
    const harm = database === undefined ? '' : `, which can destroy its ${database} data`;
    return finding(
      name,
      `several replicas of service ${spec.name} write to ${describeVolume(name)} on ${namesOf(view, nodes)}${harm}`,
      `scale the service to 1, or set ${policySetting(spec)} to shared if this is safe`,
    );
  });
}

function forks(view: StoreView, { spec, tasks }: Writer): readonly WriterFinding[] {
  const uses = tasks.flatMap((task) =>
    usesOfTask(view, task)
      .filter((use) => !isBound(use) && !use.isReadOnly && !use.isOfSlot)
      .map(({ name }) => ({ name, nodeId: task.nodeId })),
  );
  const isGlobal = replicasAtMost(spec) === Infinity;
  const share = isGlobal
    ? ''
    : 'save what you need from the copies, then scale the service to 1 or ';
  const remedy = `${share}set ${policySetting(spec)} to ${isGlobal ? 'per-node' : 'shared; set it to per-node'} if separate copies are intended`;
  return [...Map.groupBy(uses, ({ name }) => name)].flatMap(([name, same]) => {
    const nodes = [...new Set(same.map(({ nodeId }) => nodeId))];
    const start = `replicas of service ${spec.name} write to`;
    if (isTranslated(spec)) {
      const isWritten = nodes
        .flatMap((id) => copyOn(view.node(id), name) ?? [])
        .some((copy) => (isShipped(spec, name) ? copy.hasOwnFiles : !copy.empty));
      if (!isWritten) return [];
      if (nodes.length > 1)
        return finding(
          name,
          `${start} separate copies of ${describeVolume(name)} on ${namesOf(view, nodes)}`,
          remedy,
        );
    }
    // Without a home, the user has created the service with several replicas through the Docker API.
    const row = isGlobal || spec.volumes === undefined ? undefined : volumeRow(view, name);
    if (row === undefined || nodes.every((id) => id === row.home.nodeId)) return [];
    return finding(
      name,
      `${start} other copies of ${describeVolume(name)} than its home ${homeName(view, row)}`,
      remedy,
    );
  });
}

/** Replicas that each have their own volume for a path of the image, once one of them holds data. */
function imageForks(view: StoreView, { spec, tasks }: Writer): readonly WriterFinding[] {
  const volumes = tasks.flatMap((task) =>
    imageVolumesOfTask(view, task).map((one) => ({
      ...one,
      copy: copyOn(view.node(task.nodeId), one.name),
    })),
  );
  return [...Map.groupBy(volumes, ({ target }) => target)].flatMap(([target, same]) => {
    const filled = same.find(({ copy }) => copy?.empty === false);
    if (filled === undefined || same.every(({ name }) => name === filled.name)) return [];
    return finding(
      filled.name,
      `replicas of service ${spec.name} write to separate copies of ${target}, a VOLUME of its image`,
      'to share the data, mount a named volume there; otherwise declare the path disposable in x-shoal.mounts, or set x-shoal.volumes to per-node',
    );
  });
}

function rivals(
  view: StoreView,
  one: Writer & Candidate,
  other: Writer & Candidate,
): WriterFinding | readonly WriterFinding[] {
  const meet = one.tasks.some(({ nodeId }) => other.tasks.some((task) => task.nodeId === nodeId));
  const rivalry = meet ? rivalryOf(view, [one], [other]) : undefined;
  if (rivalry?.isCertain !== true) return [];
  return finding(
    rivalry.volume,
    `the services ${one.spec.name} and ${other.spec.name} both write to the ${rivalry.database} data in ${describeVolume(rivalry.volume)}`,
    `remove one of them, or set ${policySetting(other.spec)} to shared in the one that runs no server`,
  );
}

function finding(Volume: string, Message: string, Remedy: string): WriterFinding {
  return { Kind: 'unprotected', Volume, Message, Remedy };
}

function namesOf(view: StoreView, nodeIds: readonly TaskRow['nodeId'][]): string {
  return nodeIds
    .map((id) => nodeNameOf(view, id))
    .toSorted()
    .join(', ');
}
