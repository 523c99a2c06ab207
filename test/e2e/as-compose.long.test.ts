/**
 * Runs small projects under Docker Compose on one engine and under `shoal compose` on three hosts, and compares what their containers
 * observe after each step. The plan must name each difference. `-t` selects a group or a project.
 */
import { afterAll, beforeAll, describe, test } from 'vitest';

import { installClient } from '../bench/cli/install.ts';
import { startDockerd, type Dockerd } from '../integration/lib/dockerd.ts';
import { compare } from './as-compose/compare.ts';
import { loadProbeImage } from './as-compose/image.ts';
import { lifecycle } from './as-compose/projects/lifecycle.ts';
import { mounts } from './as-compose/projects/mounts.ts';
import { names } from './as-compose/projects/names.ts';
import { oneHost } from './as-compose/projects/one-host.ts';
import { settings } from './as-compose/projects/settings.ts';
import { Side, type Runner } from './as-compose/side.ts';
import { Cluster } from './lib/project-cluster.ts';

const cluster = new Cluster({ probe: loadProbeImage });
// Compose has its own engine, because Shoal would adopt its volumes.
let engine: Dockerd | undefined;
let compose: Runner;
let shoal: Runner;

beforeAll(async () => {
  const IMAGE = `${cluster.registry}/probe`;
  engine = await startDockerd({ directory: cluster.path('engine') });
  await engine.exec('mount', ['-t', 'tmpfs', 'srv', '/srv']);
  await loadProbeImage(engine.socketPath, IMAGE);
  compose = {
    command: 'docker-compose',
    upFlags: '--build',
    environment: { IMAGE, DOCKER_BUILDKIT: '0', DOCKER_HOST: `unix://${engine.socketPath}` },
    folder: cluster.path('compose'),
    engines: [engine.socketPath],
    projectLabel: 'com.docker.compose.project',
    serviceLabel: 'com.docker.compose.service',
  };
  const first = cluster.bed.host(1);
  shoal = {
    // The bundle starts faster than the sources.
    command: `${await installClient(cluster.path('client'))} compose`,
    upFlags: '--yes --wait-timeout 90',
    environment: {
      ...compose.environment,
      DOCKER_HOST: `unix://${first.engine.socketPath}`,
      SHOAL_HOST: `unix://${first.node.socketPath}`,
    },
    folder: cluster.path('shoal'),
    engines: cluster.bed.hosts.map((host) => host.engine.socketPath),
    projectLabel: 'com.docker.stack.namespace',
    serviceLabel: 'com.docker.swarm.service.name',
  };
});

afterAll(() => engine?.stop());

describe.concurrent('as under Compose', () => {
  for (const [group, all] of Object.entries({ lifecycle, settings, names, mounts, oneHost })) {
    for (const [name, project] of Object.entries(all)) {
      test(`${group}: ${name}`, async ({ expect }) => {
        const sides = [new Side(compose, name, project), new Side(shoal, name, project)] as const;
        const faults = await compare(project, ...sides);
        expect(faults).toEqual([]);
      });
    }
  }
});
