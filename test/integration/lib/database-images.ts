// Images of real databases, built from Debian's packages. They keep their data where the official images do.
import { loadDebianImage } from './debian-image.ts';
import { loadPostgresImage, postgresData } from './postgres-image.ts';

/** Loads PostgreSQL with the `VOLUME` of the official image. */
export async function loadPostgresVolumeImage(
  socketPath: string,
  reference: string,
): Promise<void> {
  await loadPostgresImage(socketPath, reference, [`VOLUME ${postgresData}`]);
}

/**
 * Loads RabbitMQ, which accepts `guest:guest` on port 5672. The image declares the volume `/var/lib/rabbitmq`, in which the server files its data
 * under its host name.
 */
export async function loadRabbitImage(socketPath: string, reference: string): Promise<void> {
  await loadDebianImage(socketPath, reference, {
    programs: [
      ...['beam.smp', 'epmd', 'inet_gethost'].map((name) => `/usr/lib/erlang/erts-*/bin/${name}`),
      '/usr/lib/erlang/lib/*/priv/lib/*.so',
    ],
    trees: ['/usr/lib/erlang', '/usr/lib/rabbitmq'],
    files: { '/etc/rabbitmq/advanced.config': '[{rabbit, [{loopback_users, []}]}].\n' },
    setup: 'mkdir -p var/lib/rabbitmq var/log/rabbitmq',
    changes: [
      'ENV PATH=/usr/lib/rabbitmq/bin:/usr/lib/erlang/bin:/bin HOME=/var/lib/rabbitmq RABBITMQ_LOGS=-',
      // Idle schedulers would otherwise spin on the cores that all test hosts share.
      'ENV RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS="+sbwt none +sbwtdcpu none +sbwtdio none"',
      'VOLUME /var/lib/rabbitmq',
      'CMD ["rabbitmq-server"]',
    ],
  });
}

/** Loads `sqlite3`, for use with `exec`. The container itself only waits for its stop signal. */
export async function loadSqliteImage(socketPath: string, reference: string): Promise<void> {
  await loadDebianImage(socketPath, reference, {
    programs: ['/usr/bin/sqlite3'],
    files: { '/idle': '#!/bin/sh\ntrap "exit 0" TERM\nsleep 99999 &\nwait\n' },
    changes: ['ENV PATH=/usr/bin:/bin', 'CMD ["/idle"]'],
  });
}

/** Loads Redis, which saves to `/store` when it stops. A shell is its parent. */
export async function loadRedisImage(socketPath: string, reference: string): Promise<void> {
  await loadDebianImage(socketPath, reference, {
    programs: ['/usr/bin/redis-server', '/usr/bin/redis-cli'],
    files: {
      '/serve': '#!/bin/sh\ntrap "redis-cli shutdown" TERM\nredis-server --dir /store &\nwait\n',
    },
    changes: ['ENV PATH=/usr/bin:/bin', 'CMD ["/serve"]'],
  });
}

/** Loads MariaDB and its client. The server has the database `app`, and checks no password. */
export async function loadMariaImage(socketPath: string, reference: string): Promise<void> {
  const server = 'mariadbd --datadir=/var/lib/mysql --user=nobody --innodb-use-native-aio=0';
  // InnoDB survives a crash only after a first clean shutdown, which the official image makes too.
  const serve = `#!/bin/sh
[ -e /var/lib/mysql/ibdata1 ] || ${server} --bootstrap </dev/null
exec ${server} --skip-grant-tables --skip-name-resolve`;
  await loadDebianImage(socketPath, reference, {
    programs: ['/usr/sbin/mariadbd', '/usr/bin/mariadb'],
    trees: ['/usr/share/m*/english', '/usr/share/m*/charsets'],
    files: { '/serve': serve },
    setup: 'mkdir -p run/mysqld var/lib/mysql/app; chown -R 65534 run/mysqld var/lib/mysql',
    changes: ['ENV PATH=/usr/sbin:/usr/bin:/bin', 'CMD ["/serve"]'],
  });
}
