/**
 * Hosts that pause, starve or hang. The steps share one cluster and run in order, and each leaves it healthy and without services.
 * To add steps, write a module in slow-hosts/ and call it here.
 */
import { describe, expect, test } from 'vitest';

import { slowCluster } from './slow-hosts/cluster.ts';
import { connectionSteps } from './slow-hosts/connection-steps.ts';
import { engineSteps } from './slow-hosts/engine-steps.ts';
import { hungSteps } from './slow-hosts/hung-steps.ts';
import { electionSteps } from './slow-hosts/election-steps.ts';
import { lifeCycleSteps } from './slow-hosts/life-cycle.ts';
import { operationSteps } from './slow-hosts/operation-steps.ts';
import { starvedSteps } from './slow-hosts/starved-steps.ts';
import { patienceSteps } from './slow-hosts/patience-steps.ts';
import { spareSteps } from './slow-hosts/spare-steps.ts';
import { recoverySteps } from './slow-hosts/recovery-steps.ts';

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
