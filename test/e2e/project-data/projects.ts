import { cp, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import type { Cluster } from '../lib/project-cluster.ts';

/** Makes a folder a git repository with one commit and a remote. Git ignores `data`. */
export async function commit(cluster: Cluster, folder: string, remote: string): Promise<void> {
  await cluster.must(
    `git init -q; git remote add origin ${remote}; echo data >.gitignore; git add .
    git -c user.name=Test -c user.email=test@example.com commit -qm Begin`,
    folder,
  );
}

/** Writes the project with the databases into the folder `books`. */
export async function writeBooks(cluster: Cluster): Promise<void> {
  await cp(join(import.meta.dirname, '../../testdata/compose/books'), cluster.path('books'), {
    recursive: true,
  });
  await commit(cluster, 'books', 'https://git.example/acme/books.git');
}

/** Writes a project with one service, `app`, which runs the SQLite image and has the further keys of `service`. */
export async function writeApp(
  cluster: Cluster,
  folder: string,
  service: object,
  volumes: object = {},
): Promise<void> {
  const app = { image: `${cluster.registry}/sqlite`, ...service };
  await mkdir(cluster.path(folder), { recursive: true });
  await writeFile(
    cluster.path(`${folder}/compose.yaml`),
    JSON.stringify({ services: { app }, volumes }),
  );
}
