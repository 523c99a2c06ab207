/** What a team does with one cluster. The groups share the hosts, and each removes its stacks, so `-t` can select one. */
import { describe } from 'vitest';

import { Cluster } from './lib/project-cluster.ts';
import { admitSteps } from './team/admit-steps.ts';
import { buildSteps } from './team/build-steps.ts';
import { heldSteps } from './team/held-steps.ts';
import { neededSteps } from './team/needed-steps.ts';
import { overlapSteps } from './team/overlap-steps.ts';
import { pauseSteps } from './team/pause-steps.ts';
import { postgresUpgradeSteps } from './team/postgres-upgrade-steps.ts';
import { previewSteps } from './team/preview-steps.ts';
import { queueSteps } from './team/queue-steps.ts';
import { runSteps } from './team/run-steps.ts';
import { tagSteps } from './team/tag-steps.ts';
import { tokenSteps } from './team/token-steps.ts';
import { variableSteps } from './team/variable-steps.ts';
import { postgresVersionSteps, redisVersionSteps } from './team/version-steps.ts';
import { undoSteps } from './team/undo-steps.ts';
import { updateSteps } from './team/update-steps.ts';

const cluster = new Cluster({});

describe('deploys from CI', () => {
  admitSteps(cluster);
});

describe('stack tokens', () => {
  tokenSteps(cluster);
});

describe('frequent health checks', { tags: ['long'] }, () => {
  pauseSteps(cluster);
});

describe('previews', () => {
  previewSteps(cluster);
});

describe('variables', () => {
  variableSteps(cluster);
});

describe('one-offs in production', { tags: ['long'] }, () => {
  runSteps(cluster);
});

describe('builds', () => {
  buildSteps(cluster);
});

describe('a checkpoint after compose down', () => {
  heldSteps(cluster);
});

describe('no migration without its checkpoint', () => {
  neededSteps(cluster);
});

describe('a bad migration', () => {
  undoSteps(cluster);
});

describe('a queue in Redis', { tags: ['long'] }, () => {
  queueSteps(cluster);
});

describe('exact tags and a cache', () => {
  tagSteps(cluster);
});

describe('a major version of PostgreSQL', () => {
  postgresUpgradeSteps(cluster);
});

describe('commands that overlap', () => {
  overlapSteps(cluster);
});

describe('image updates', () => {
  updateSteps(cluster);
});

describe('database versions of Redis', () => {
  redisVersionSteps(cluster);
});

describe('database versions of PostgreSQL', () => {
  postgresVersionSteps(cluster);
});
