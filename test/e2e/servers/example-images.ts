// Stand-ins for the images of Docker Hub that deploy/examples/visits uses, so that the example runs unchanged.
import {
  loadPostgresImage,
  postgresData,
  postgresVersion,
} from '../../integration/lib/postgres-image.ts';
import { loadGunicornImage } from '../../integration/lib/server-images.ts';
import { outsideAddress } from '../../integration/testbed/network.ts';
import type { Server } from '../../integration/testbed/server.ts';

export const mirrorAddress = `${outsideAddress}:5000`;
/** The same image under a tag that names its real version. A restore trusts the tag of a service that was never updated. */
export const ownPostgresTag = `postgres:${await postgresVersion()}-alpine`;

/** Makes the server's engine, or the one that it gets later, pull from the mirror. */
export async function useMirror(server: Server): Promise<void> {
  const config = {
    'registry-mirrors': [`http://${mirrorAddress}`],
    'insecure-registries': [mirrorAddress],
  };
  await server.must(
    `mkdir -p /etc/docker; echo "$1" >/etc/docker/daemon.json
      ! systemctl -q is-active docker || systemctl reload docker`,
    JSON.stringify(config),
  );
}

/** Fills the mirror through the server's engine. */
export async function fillMirror(server: Server): Promise<void> {
  const postgres = `${mirrorAddress}/library/postgres:17-alpine`;
  const python = `${mirrorAddress}/library/python:3.13-alpine`;
  // The files have this machine's version, whatever the tag says.
  const changes = [`VOLUME ${postgresData}`, `ENV PG_MAJOR=${await postgresVersion()}`];
  await loadPostgresImage(server.engineSocket, postgres, changes);
  const files = {
    // The image already has what the example installs.
    '/usr/bin/pip': '#!/bin/sh\n',
    // psycopg would ask ldconfig, which the image lacks.
    '/usr/lib/python3/dist-packages/psycopg_path.pth':
      'import ctypes.util; ctypes.util.find_library = {"pq": "libpq.so.5", "c": "libc.so.6"}.get\n',
  };
  await loadGunicornImage(server.engineSocket, python, files, {
    programs: ['/usr/lib/*/libpq.so.5'],
    trees: ['psycopg*', 'typing_extensions*'].map(
      (name) => `/usr/lib/python3/dist-packages/${name}`,
    ),
  });
  const honest = `${mirrorAddress}/library/${ownPostgresTag}`;
  await server.must('docker tag "$1" "$2"', postgres, honest);
  await server.must('for image; do docker push -q "$image"; done', postgres, honest, python);
}
