import {
  loadMariaImage,
  loadRedisImage,
  loadSqliteImage,
} from '../../integration/lib/database-images.ts';
import { loadPostgresImage } from '../../integration/lib/postgres-image.ts';

/** An empty directory of the PostgreSQL image, which the server may write to. */
export const postgresLog = '/var/lib/postgresql/wal';

/** Loads PostgreSQL with the shells of the official image: `sh` is dash, which lacks `pipefail`, and bash is there too. */
async function loadPostgresDashImage(socketPath: string, reference: string): Promise<void> {
  const setup = `
    rm -f bin/sh bin/ash bin/bash
    ln -s /usr/bin/dash bin/sh
    ln -s /usr/bin/bash bin/bash
    install -d -m 700 -o 999 -g 999 .${postgresLog}`;
  await loadPostgresImage(
    socketPath,
    reference,
    [],
    {},
    { programs: ['/usr/bin/dash', '/usr/bin/bash'], setup },
  );
}

export const images = {
  postgres: loadPostgresDashImage,
  mariadb: loadMariaImage,
  redis: loadRedisImage,
  sqlite: loadSqliteImage,
};

/** A service that runs Redis as the official image does: as the first process, in `/data`, with the default save points. */
export function redisService(volume: string, ...flags: readonly string[]) {
  return {
    image: 'redis',
    working_dir: '/data',
    command: ['redis-server', '--protected-mode', 'no', ...flags],
    volumes: [`${volume}:/data`],
  };
}
