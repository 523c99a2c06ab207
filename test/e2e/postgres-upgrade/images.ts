// The images of the log's tests, with what an upgrade needs, and an application that takes orders.
import { loadDebianImage } from '../../integration/lib/debian-image.ts';
import { loadServer, servers, type Server } from '../rewind/images.ts';

const [debian, conda] = servers;
/** The user `postgres` has another id there. */
const alpine = { ...debian, setup: 'sed -i s/999/70/g etc/passwd bin/docker-entrypoint.sh' };

function postgres(server: Server, variables: string, modules: readonly string[]) {
  const { home, version } = server;
  const tools = [
    ...server.tools,
    `${home}/bin/pg_dumpall`,
    '/usr/lib/*/libnss_wrapper.so',
    ...modules.map((name) => `${home}/lib/${name}.so`),
  ];
  return (socket: string, name: string) =>
    loadServer(socket, name, { ...server, tools }, [`ENV PG_MAJOR=${version} ${variables}`]);
}

/** Prints the id of each order that the server has acknowledged. */
const shop = `#!/bin/sh
trap 'exit 0' TERM
while sleep 0.2; do psql -XAtq -c 'insert into orders default values returning id' 2>/dev/null; done`;

const onDebian = 'PG_VERSION=1.pgdg13+1';

export const oldMajor: number = debian.version;

export const images = {
  'postgres:15': postgres(debian, onDebian, ['pg_trgm', 'adminpack']),
  'postgres:15-alpine': postgres(alpine, 'DOCKER_PG_LLVM_DEPS=llvm', ['pg_trgm']),
  'postgres:18': postgres(conda, onDebian, ['pg_trgm']),
  'acme/shop:1': (socket: string, name: string) =>
    loadDebianImage(socket, name, {
      programs: [`${debian.home}/bin/psql`],
      files: { '/shop': shop },
      changes: [
        `ENV PATH=${debian.home}/bin:/bin PGHOST=db PGUSER=shop PGPASSWORD=hush PGCONNECT_TIMEOUT=2`,
        'CMD ["/shop"]',
      ],
    }),
};
