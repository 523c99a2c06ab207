// Shows what every event does in every state of a node.
import { describe, expect, test } from 'vitest';
import { initialLifecycle, stepLifecycle } from '../../../../node/lifecycle/lifecycle.ts';
import type { LifecycleEvent, LifecycleState } from '../../../../node/lifecycle/lifecycle.ts';

const states: Readonly<Record<string, LifecycleState>> = {
  inactive: { kind: 'inactive' },
  founding: { kind: 'pending', purpose: 'init' },
  joining: { kind: 'pending', purpose: 'join' },
  resuming: { kind: 'pending', purpose: 'resume' },
  recovering: { kind: 'pending', purpose: 'recovery' },
  locked: { kind: 'locked' },
  unlocking: { kind: 'pending', purpose: 'unlock' },
  active: { kind: 'active' },
  leaving: { kind: 'leaving' },
  error: { kind: 'error', message: 'm' },
};

const events: Readonly<Record<string, LifecycleEvent>> = {
  'started without identity': { kind: 'started', hasIdentity: false },
  'started with identity': { kind: 'started', hasIdentity: true },
  'started locked': { kind: 'startedLocked' },
  key: { kind: 'keyAccepted' },
  init: { kind: 'initRequested' },
  join: { kind: 'joinRequested' },
  enrolled: { kind: 'enrolled' },
  recovery: { kind: 'recoveryRequested' },
  serving: { kind: 'serving' },
  recovered: { kind: 'recovered' },
  leave: { kind: 'leaveRequested' },
  left: { kind: 'left' },
  failed: { kind: 'failed', message: 'm' },
};

function nameOf(state: LifecycleState): string {
  if (state.kind !== 'pending') return state.kind;
  return {
    init: 'founding',
    join: 'joining',
    resume: 'resuming',
    recovery: 'recovering',
    unlock: 'unlocking',
  }[state.purpose];
}

/** Applies an event to a node state, and returns `next state, action` or the refusal. */
function stepped(state: string, event: string): string {
  const from = states[state];
  const what = events[event];
  if (from === undefined || what === undefined) throw new Error(`no ${state} or ${event}`);
  const step = stepLifecycle(from, what);
  return step.kind === 'refused' ? `refused ${step.code}` : `${nameOf(step.state)}, ${step.action}`;
}

const table: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  inactive: {
    'started without identity': 'inactive, none',
    'started with identity': 'resuming, begin',
    'started locked': 'locked, none',
    init: 'founding, found',
    join: 'joining, enrol',
    enrolled: 'inactive, none',
    serving: 'inactive, none',
    recovered: 'inactive, none',
    recovery: 'refused notInSwarm',
    leave: 'refused notInSwarm',
    left: 'inactive, none',
    failed: 'error, none',
  },
  locked: {
    key: 'unlocking, none',
    init: 'refused alreadyInSwarm',
    join: 'refused alreadyInSwarm',
    leave: 'leaving, end',
  },
  unlocking: {
    'started with identity': 'resuming, begin',
    key: 'refused busy',
    recovery: 'refused busy',
    leave: 'refused busy',
  },
  founding: {
    init: 'refused alreadyInSwarm',
    join: 'refused alreadyInSwarm',
    serving: 'active, none',
    recovery: 'refused busy',
    leave: 'refused busy',
    left: 'inactive, none',
    failed: 'inactive, end',
  },
  joining: {
    init: 'refused alreadyInSwarm',
    join: 'refused alreadyInSwarm',
    enrolled: 'resuming, begin',
    recovery: 'refused busy',
    leave: 'refused busy',
    left: 'inactive, none',
    failed: 'inactive, end',
  },
  resuming: {
    init: 'refused alreadyInSwarm',
    join: 'refused alreadyInSwarm',
    serving: 'active, none',
    recovered: 'resuming, none',
    recovery: 'recovering, begin',
    leave: 'leaving, end',
    left: 'inactive, none',
    failed: 'error, none',
  },
  recovering: {
    init: 'refused alreadyInSwarm',
    join: 'refused alreadyInSwarm',
    serving: 'active, none',
    recovered: 'recovering, none',
    recovery: 'refused busy',
    leave: 'refused busy',
    left: 'inactive, none',
    failed: 'error, none',
  },
  active: {
    init: 'refused alreadyInSwarm',
    join: 'refused alreadyInSwarm',
    serving: 'active, none',
    recovered: 'active, none',
    recovery: 'recovering, begin',
    leave: 'leaving, end',
    left: 'inactive, none',
    failed: 'error, none',
  },
  leaving: {
    init: 'refused alreadyInSwarm',
    join: 'refused alreadyInSwarm',
    serving: 'leaving, none',
    recovered: 'leaving, none',
    recovery: 'refused busy',
    leave: 'refused busy',
    left: 'inactive, none',
    failed: 'error, none',
  },
  error: {
    init: 'refused alreadyInSwarm',
    join: 'refused alreadyInSwarm',
    serving: 'error, none',
    recovered: 'active, none',
    recovery: 'recovering, begin',
    leave: 'leaving, end',
    left: 'inactive, none',
    failed: 'error, none',
  },
};

describe.each(Object.entries(table))('a node that is %s', (state, row) => {
  test.each(Object.entries(row))('after %s is: %s', (event, expected) => {
    expect(stepped(state, event)).toBe(expected);
  });
});

test('a node begins inactive, and an error keeps its words', () => {
  expect(initialLifecycle).toEqual({ kind: 'inactive' });
  const step = stepLifecycle({ kind: 'active' }, { kind: 'failed', message: 'disk is gone' });
  expect(step).toMatchObject({ state: { kind: 'error', message: 'disk is gone' } });
});
