/**
 * PostgreSQL goes back to any second, and a dead server costs half a minute. Debian's PostgreSQL and conda-forge's run side by side on two hosts,
 * and their backups go to SeaweedFS. Each step continues from the one before.
 */
import { writeFile } from 'node:fs/promises';
import { afterAll, beforeAll, describe } from 'vitest';

import { startS3 } from '../integration/lib/s3-server.ts';
import { outsideAddress } from '../integration/testbed/network.ts';
import { Cluster } from './lib/project-cluster.ts';
import { images, servers } from './rewind/images.ts';
import { addKeyStep, removeKeyStep } from './rewind/key-steps.ts';
import { momentSteps } from './rewind/moment-steps.ts';
import { clusterRestoreStep, powerCutStep } from './rewind/power-cut-step.ts';
import { Shop } from './rewind/shop.ts';
import { storyStep } from './rewind/story-step.ts';

const cluster = new Cluster(images, undefined, { managers: 1, workers: 1 });
const shops = servers.map((server) => new Shop(cluster, server));
const started = new AsyncDisposableStack();
let storage = '';

beforeAll(async () => {
  const { location, envFile } = started.use(await startS3(cluster.bed.outside, outsideAddress));
  await writeFile(cluster.path('password'), 'the master password\n');
  storage = `${location} --env-file ${envFile} --password-file password`;
  await cluster.must(`
    shoal volume repository set ${storage} --cluster-schedule @daily
    shoal node update --label-add databases=yes n2`);
});
afterAll(() => started.disposeAsync());

describe('backup.rewind', { timeout: 1_200_000 }, () => {
  addKeyStep(cluster, shops);
  storyStep(shops);
  momentSteps(cluster, shops);
  powerCutStep(cluster, shops);
  clusterRestoreStep(cluster, shops, () => storage);
  removeKeyStep(shops);
});
