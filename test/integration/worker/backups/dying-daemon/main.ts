// Stands for a daemon that is killed during a backup: it pauses a container, and runs a restic that holds a lock.
import { diskOwner } from '../../../../lib/disk-owner.ts';
import { EngineClient } from '../../../../../common/platform/engine/client.ts';
import { newResticRepository } from '../../../../../proto/gen/backups.ts';
import { hostBackupPorts } from '../../../../../worker/backups/platform/backup-ports.ts';

const [socketPath = '', directory = '', containerId = '', location = ''] = process.argv.slice(2);
const { signal } = new AbortController();
const ports = hostBackupPorts(new EngineClient(socketPath).connection, directory, diskOwner());
await ports.containers.pause([containerId], 600_000, signal);

async function* content(): AsyncGenerator<Uint8Array> {
  // More than a pipe holds, so restic has its lock and reads by the next line.
  yield new Uint8Array(4_000_000);
  console.log('ready');
  await new Promise(() => undefined);
}

const repository = ports.repository(newResticRepository({ location, password: 'the-password' }));
await repository.saveFile(
  { fileName: directory.replaceAll('/', '-'), tag: 'shoal-pending', content },
  signal,
);
