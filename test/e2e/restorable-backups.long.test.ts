/**
 * A backup that succeeds can be restored. Real PostgreSQL, MariaDB, Redis and SQLite are backed up on three hosts, restored and started.
 *
 * The steps share the hosts and the location of the backups. Each deploys its own stack, so `-t` selects any of them.
 */
import { beforeAll } from 'vitest';

import { setBackupRepository } from './lib/backup-repository.ts';
import { Cluster } from './lib/project-cluster.ts';
import { dumpStep } from './restorable-backups/dump-step.ts';
import { images } from './restorable-backups/images.ts';
import { lostNodeStep } from './restorable-backups/lost-node-step.ts';
import { nodeCopiesStep } from './restorable-backups/node-copies-step.ts';
import { redisSteps } from './restorable-backups/redis-steps.ts';
import { replacedDataStep } from './restorable-backups/replaced-data-step.ts';
import { setStep } from './restorable-backups/set-step.ts';

const cluster = new Cluster(images);
beforeAll(() => setBackupRepository(cluster.bed.host(1)));

dumpStep(cluster);
setStep(cluster);
redisSteps(cluster);
nodeCopiesStep(cluster);
replacedDataStep(cluster);
// This step leaves n3 without power, so it comes last.
lostNodeStep(cluster);
