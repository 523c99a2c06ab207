/** What a team does with one cluster. The groups share the hosts, and each removes its stacks, so `-t` can select one. */
import { describe } from 'vitest';

import { Cluster } from './lib/project-cluster.ts';
import { admitSteps } from './stack-operations/admit-steps.ts';
import { buildSteps } from './stack-operations/build-steps.ts';
import { heldSteps } from './stack-operations/held-steps.ts';
import { neededSteps } from './stack-operations/needed-steps.ts';
import { overlapSteps } from './stack-operations/overlap-steps.ts';
import { pauseSteps } from './stack-operations/pause-steps.ts';
import { previewSteps } from './stack-operations/preview-steps.ts';
import { queueSteps } from './stack-operations/queue-steps.ts';
import { runSteps } from './stack-operations/run-steps.ts';
import { tagSteps } from './stack-operations/tag-steps.ts';
import { tokenSteps } from './stack-operations/token-steps.ts';
import { variableSteps } from './stack-operations/variable-steps.ts';
import { postgresVersionSteps, redisVersionSteps } from './stack-operations/version-steps.ts';
import { undoSteps } from './stack-operations/undo-steps.ts';
import { updateSteps } from './stack-operations/update-steps.ts';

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
