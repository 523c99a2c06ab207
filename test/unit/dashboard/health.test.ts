import { expect, test } from 'vitest';

import {
  countHealthy,
  entryTone,
  runningText,
  serviceHealth,
} from '../../../dashboard/model/health.ts';
import { causesOf, stackHealth } from '../../../dashboard/model/stacks.ts';
import { problemKinds } from '../../../proto/http/problems.ts';

test.each([
  [1, undefined, '1 of 2 running'],
  [3, { State: 'updating' }, '3 running (2 wanted, 1 extra during the update)'],
  [4, { State: 'completed' }, '4 running (2 wanted, 2 stopping)'],
])('%i running tasks of two wanted', (Running, Update, text) => {
  expect(runningText({ Mode: 'replicated', Desired: 2, Running, Update })).toBe(text);
});

test.each([
  ['done', 'Complete'],
  ['starting', 'Starting'],
  ['ready', 'Healthy'],
  ['failed', 'Failed'],
])('a service without a running task that is %s shows as %s', (State, label) => {
  const service = { Mode: 'replicated', Desired: 1, Running: 0, Condition: { State } };
  expect(serviceHealth(service).label).toBe(label);
});

test("a stack's page names the cause of its services' problems once", () => {
  const problem = (Type, ID, CausedBy) => ({ ID, Subject: { Type, ID }, CausedBy });
  const causes = [problem('node', 'n3'), problem('stack', 'shop')];
  const effects = [problem('service', 'db', 'n3'), problem('service', 'web', 'db')];
  const problems = [...causes, ...effects, problem('stack', 'blog')];
  const stack = { Name: 'shop', Services: [{ ID: 'db' }, { ID: 'web' }] };
  expect(causesOf(stack, { problems })).toEqual(causes);
});

const having = (Kind, more = {}) => ({ problem: { Kind, Severity: problemKinds[Kind], ...more } });

test.each([
  ['Healthy', 'rolled-back', [having('update-rolled-back')]],
  ['Healthy', 'failed', [{}, { Mode: 'replicated job', ...having('job-failed') }]],
  ['Healthy', 'running', [{ Update: { State: 'updating' } }]],
  ['Maintenance', 'succeeded', [having('service-down', { Maintenance: true })]],
  ['Starting', 'running', [{ Running: 0 }]],
  ['Down', 'running', [having('service-down')]],
  ['Partly down', 'succeeded', [{}, having('route-failing')]],
  ['Degraded', 'succeeded', [having('service-degraded')]],
  ['Degraded', 'succeeded', [{ Mode: 'replicated job', ...having('job-failed') }]],
])('a stack is %s while its latest release is %s', (label, State, services) => {
  const Services = services.map((more, ID) => ({
    ID,
    Mode: 'replicated',
    Running: 1,
    Desired: 1,
    ...more,
  }));
  const cluster = { serviceById: new Map(Services.entries()) };
  expect(stackHealth({ Services, Release: { State } }, cluster).label).toBe(label);
});

const up = { Mode: 'replicated', Running: 1, Desired: 1 };
const stopped = { ...up, Running: 0, Desired: 0, IsStopped: true };
const starting = { ...up, Running: 0 };

test.each([
  ['Maintenance', 'maintenance', [up]],
  ['Stopped', 'stopped', [stopped]],
  ['Stopped', undefined, [stopped]],
  ['Partly stopped', 'partly stopped', [up, stopped]],
  ['Starting', 'partly stopped', [starting, stopped]],
  ['Stopping', 'stopped', [{ ...stopped, Running: 1 }]],
])('a stack shows as %s while the manager calls it %s', (label, Offline, services) => {
  const Services = services.map((_, ID) => ({ ID }));
  const cluster = { serviceById: new Map(services.entries()) };
  expect(stackHealth({ Services, Offline }, cluster).label).toBe(label);
});

test('neither a stopped nor a starting service counts as healthy', () => {
  expect(countHealthy([up, stopped, starting])).toEqual([1, 2]);
});

test.each([
  ['task-failed', undefined, 'bad'],
  ['task-out-of-memory', undefined, 'bad'],
  ['backup-failed', undefined, 'bad'],
  ['rollout-revert', undefined, 'bad'],
  ['problem-began', 'service-down', 'bad'],
  ['problem-began', 'service-degraded', 'warn'],
  ['problem-ended', 'service-down', undefined],
  ['task-started', undefined, undefined],
])('the timeline gives %s (%s) the tone %s', (Code, Kind, tone) => {
  expect(entryTone({ Code, Problem: Kind && { Kind } })).toBe(tone);
});
