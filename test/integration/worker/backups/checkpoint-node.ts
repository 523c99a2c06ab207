import { diskOwner } from '../../../lib/disk-owner.ts';
import { NodeClock } from '../../../../common/platform/clock.ts';
import { memoryConnection } from '../../../../common/run/rpc/memory-connection.ts';
import { FramedStream } from '../../../../proto/streams/framed-stream.ts';
import { BackupServer } from '../../../../worker/backups/backup-server.ts';
import { LocalCopies } from '../../../../worker/volumes/local-copies.ts';
import { hostBackupPorts } from '../../../../worker/backups/platform/backup-ports.ts';
import { EngineVolumeHost } from '../../../../worker/volumes/platform/engine-volume-host.ts';
import { NodeBackupClient } from '../../../../manager/backups/repository/node-client.ts';
import { newCheckpointJob, newResticRepository } from '../../../../proto/gen/backups.ts';
import { newCheckpointVolume } from '../../../../proto/gen/objects.ts';

/** A node's backup server on a real engine. */
export function checkpointNode(engine, directory) {
  const clock = new NodeClock();
  const { signal } = new AbortController();
  const host = new EngineVolumeHost({ engine, volumes: engine.volumes, clock });
  const ports = hostBackupPorts(engine.connection, directory, diskOwner());
  const copies = new LocalCopies({
    room: diskOwner(),
    nodeId: 'node',
    host,
    changed: () => undefined,
  });
  const server = new BackupServer({ ...ports, copies, engine, clock });
  const openStream = async ({ request }, inner) => {
    const [near, far] = memoryConnection(signal);
    const served = new FramedStream(far, clock, signal);
    void server.serve(served, request).then(
      () => (served.end(), served.close()),
      (error: unknown) => served.close(error),
    );
    return new FramedStream(near, clock, inner);
  };
  const client = new NodeBackupClient({ openStream }, 'node', newResticRepository());
  /** Returns the stream of a node that has paused and waits for the leader's last answer. */
  const pause = async (name, isDemanded = true) => {
    const volumes = [newCheckpointVolume({ name })];
    const stream = await client.checkpoint(
      newCheckpointJob({ id: 'half', volumes, isDemanded }),
      signal,
    );
    await stream.read();
    for (let point = 0; point < 2; point += 1)
      await stream.write(Uint8Array.of(0)).then(() => stream.read());
    return stream;
  };
  return { host, shadows: ports.shadows, client, openStream, pause };
}
