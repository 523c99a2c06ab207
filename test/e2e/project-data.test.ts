/**
 * A Compose project without health checks runs real PostgreSQL, RabbitMQ and SQLite on three hosts, and a careless user works on it. Clients write
 * during every step. No acknowledged row or message may ever be missing, and an action that would lose one must be refused with its cause.
 *
 * The steps of a variant share the hosts and run in order. `-t upgraded` or `-t fresh` selects a variant.
 */
import { beforeAll, beforeEach, describe } from 'vitest';

import {
  loadPostgresVolumeImage,
  loadRabbitImage,
  loadSqliteImage,
} from '../integration/lib/database-images.ts';
import { isLongRun } from '../lib/long-run.ts';
import { releases, type Release } from '../lib/releases.ts';
import { setBackupRepository } from './lib/backup-repository.ts';
import { Cluster } from './lib/project-cluster.ts';
import { backupSteps } from './project-data/backup-steps.ts';
import {
  deploySleeper,
  hostPathSteps,
  vanishedDataSteps,
} from './project-data/empty-start-steps.ts';
import { importSteps, largeUploadStep } from './project-data/import-steps.ts';
import { postgresLedger, rabbitLedger, sqliteLedger } from './project-data/ledger.ts';
import { linkSteps } from './project-data/link-steps.ts';
import { originSteps } from './project-data/origin-steps.ts';
import { writeBooks } from './project-data/projects.ts';
import { recordSteps } from './project-data/record-steps.ts';
import { replacementSteps, restartSteps } from './project-data/restart-steps.ts';
import { upgradeSteps } from './project-data/upgrade-steps.ts';
import {
  separateUploadSteps,
  sharedUploadSteps,
  writerSteps,
} from './project-data/writer-steps.ts';
import { evidenceSteps } from './project-data/evidence-steps.ts';
import { copySteps } from './project-data/copy-steps.ts';
import { portSteps } from './project-data/port-steps.ts';

const images = {
  postgres: loadPostgresVolumeImage,
  rabbitmq: loadRabbitImage,
  sqlite: loadSqliteImage,
};

// The last release, and the first that deployed Compose projects.
for (const release of [releases[0], releases.find(({ level }) => level === 3)]) {
  describe(`deployed by ${release.version} and upgraded`, { tags: ['long'] }, () => {
    const cluster = new Cluster(images, release);
    upgradeSteps(cluster, release);
    if (release.level === 3) separateUploadSteps(cluster);
    else sharedUploadSteps(cluster);
    projectSteps(cluster, release);
  });
}

describe('a fresh deploy', () => {
  const cluster = new Cluster(images);
  recordSteps(cluster);
  sharedUploadSteps(cluster);
  projectSteps(cluster);
  evidenceSteps(cluster);
  linkSteps(cluster);
  describe('ports and copies', { tags: ['long'] }, () => {
    portSteps(cluster);
    copySteps(cluster);
  });
});

function projectSteps(cluster: Cluster, release?: Release): void {
  const ledgers = [
    postgresLedger(cluster, 5432),
    postgresLedger(cluster, 5433),
    rabbitLedger(cluster),
    sqliteLedger(cluster, 'books_notes', '/data/notes.db'),
  ];
  const expectIntact = () => Promise.all(ledgers.map((ledger) => ledger.expectIntact()));

  beforeAll(async () => {
    await writeBooks(cluster);
    await Promise.all([cluster.must('shoal deploy --yes', 'books'), deploySleeper(cluster)]);
    await expectIntact();
  });

  beforeEach(({ onTestFailed }) => {
    onTestFailed(async () => {
      console.log(
        (await cluster.run('shoal status; shoal stack ps books; shoal volume ls')).stdout,
      );
    });
    const step = new AbortController();
    const writing = ledgers.map((ledger) => ledger.writeUntil(step.signal));
    return async () => {
      step.abort();
      await Promise.all(writing);
      await expectIntact();
    };
  });

  // CI runs the shared steps on a fresh deploy, and the release suite on each upgraded one.
  const hasSharedSteps = release !== undefined || !isLongRun;
  if (hasSharedSteps) {
    restartSteps(cluster);
    writerSteps(cluster);
    vanishedDataSteps(cluster);
  } else {
    // The last of those steps sets the repository that the next ones need.
    beforeAll(() => setBackupRepository(cluster.bed.host(1)));
  }
  // These steps use nothing that an earlier release has deployed.
  if (release === undefined) {
    backupSteps(cluster);
    hostPathSteps(cluster);
    largeUploadStep(cluster);
  }
  if (hasSharedSteps) {
    originSteps(cluster);
    importSteps(cluster);
    replacementSteps(cluster);
  }
}
