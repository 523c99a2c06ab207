/**
 * Hosts that pause, starve or hang. The steps share one cluster and run in order, and each leaves it healthy and without services.
 * To add steps, write a module in slow/ and call it here.
 */
import { describe, expect, test } from 'vitest';

import { slowCluster } from './slow/cluster.ts';
import { connectionSteps } from './slow/connection-steps.ts';
import { engineSteps } from './slow/engine-steps.ts';
import { hungSteps } from './slow/hung-steps.ts';
import { electionSteps } from './slow/election-steps.ts';
import { lifeCycleSteps } from './slow/life-cycle.ts';
import { operationSteps } from './slow/operation-steps.ts';
import { starvedSteps } from './slow/starved-steps.ts';
import { patienceSteps } from './slow/patience-steps.ts';
import { spareSteps } from './slow/spare-steps.ts';
import { recoverySteps } from './slow/recovery-steps.ts';

describe('three managers and a worker', { timeout: 600_000 }, () => {
  const cluster = slowCluster();

  test('have no problem at first', async () => {
    const status = async () => (await cluster.bed.host(1).shoal('status')).stdout;
    await expect.poll(status, { timeout: 60_000, interval: 2000 }).toContain('No problems');
  });

  describe('connections', () => {
    connectionSteps(cluster);
  });
  hungSteps(cluster);
  describe('recovery', () => {
    recoverySteps(cluster);
  });
  electionSteps(cluster);
  lifeCycleSteps(cluster);
  describe('spare images', () => {
    spareSteps(cluster);
  });
  describe('a broken engine', () => {
    engineSteps(cluster);
  });
  patienceSteps(cluster);
  // Last, because the cluster keeps its backup repository.
  describe('operations on volumes', () => {
    operationSteps(cluster);
  });
});

describe('three starved managers with slow disks', { timeout: 900_000 }, () => {
  starvedSteps();
});
