import { formatRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import { Table } from '../../../proto/gen/objects.ts';
import type { DisksReport } from '../../../proto/gen/usage.ts';
import type { DiskUse } from '../../../proto/http/disks.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { keptCheckpoints } from '../../stacks/rules/stack.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';

/** Less is not worth a command. */
const remedyBytesMin = 2 ** 20;

/** A node's disks as the API shows them, with the commands that free space. */
export function diskViews(
  view: StoreView,
  node: NodeRow,
  report: DisksReport,
  nowMs: number,
): DiskUse[] {
  const Hostname = nodeName(node);
  const [oldest] = view
    .rows(Table.stacks)
    .flatMap(({ id, releases }) => keptCheckpoints(releases).map((release) => ({ ...release, id })))
    .filter(
      (one) => one.endedAtMs > 0 && one.checkpoint.volumes.some(({ nodeId }) => nodeId === node.id),
    )
    .toSorted((left, right) => left.endedAtMs - right.endedAtMs);
  // No prune of Docker's images or volumes: it would take what rollbacks and stopped services need.
  const remedies: Record<string, string | undefined> = {
    volumes: '"shoal volume rm NAME" deletes an unused volume with its data, for good',
    'old-copies': '"shoal volume prune" deletes them on all nodes; restores can then not be undone',
    checkpoints:
      oldest &&
      `"shoal stack rm-checkpoint ${oldest.id} ${oldest.number}" deletes the oldest; you can then not return to its data`,
    images: `these include the images and archives of kept releases, and the images of as many ended tasks as "docker swarm update --task-history-limit" allows; "docker image rm IMAGE" on ${Hostname} deletes one of your own`,
    containers: `"docker ps --all --size" on ${Hostname} shows which have written outside of volumes`,
    logs: 'the log option "max-size" of a service limits those of its new containers',
    'build-cache': `"docker builder prune --all" on ${Hostname} deletes it; the next build is slower`,
  };
  return report.disks.map((disk) => ({
    NodeID: node.id,
    Hostname,
    Path: disk.path,
    MeasuredAt: formatRfc3339(Math.round(nowMs - report.ageMs)),
    Bytes: disk.bytes,
    UsedBytes: disk.usedBytes,
    Inodes: disk.inodes,
    UsedInodes: disk.usedInodes,
    Users: disk.users.map(({ kind, name, bytes, inodes, freeableBytes }) => ({
      Kind: kind,
      Bytes: bytes,
      Inodes: inodes,
      FreeableBytes: freeableBytes,
      ...(name ? { Name: name } : bytes >= remedyBytesMin && { Remedy: remedies[kind] }),
    })),
  }));
}
