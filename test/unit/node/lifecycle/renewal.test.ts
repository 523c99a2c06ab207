// When a node renews its certificate, as a table of states.
import { expect, test } from 'vitest';

import { planRenewal, type RenewalState } from '../../../../node/lifecycle/renewal.ts';
import {
  certificateCheckMs,
  certificateProbeMs,
  certificateRepeatMs,
  certificateSpreadMs,
} from '../../../../node/lifecycle/renewal.ts';

const hourMs = 3_600_000;
const nowMs = 1e9;
const policy = { rootsPem: 'root', validityMs: 100 * hourMs };
/** The renewal state of a certificate that is valid for 100 hours from wall time 0. */
const fresh: RenewalState = {
  wallMs: 0,
  nowMs,
  notBeforeMs: -hourMs,
  notAfterMs: 100 * hourMs,
  rootsPem: 'root',
  policy,
  policyChangedAtMs: 0,
  sessionLostAtMs: undefined,
  renewedAtMs: undefined,
  jitter: 0,
};
const shorter = { ...policy, validityMs: 10 * hourMs };
const rotated = { ...policy, rootsPem: 'root, next' };

test.each<[string, Partial<RenewalState>, string | number]>([
  ['a fresh certificate is checked against the clock again', {}, certificateCheckMs],
  ['renewal is not due before half of the lifetime', { wallMs: 50 * hourMs - 7 }, 7],
  ['and is due then', { wallMs: 50 * hourMs }, 'renew'],
  ['jitter delays it up to 80 %', { wallMs: 80 * hourMs - 7, jitter: 1 }, 7],
  ['it is due without a policy too', { wallMs: 50 * hourMs, policy: undefined }, 'renew'],
  [
    'a wrong clock does not make it loop',
    { wallMs: 90 * hourMs, renewedAtMs: nowMs },
    certificateCheckMs,
  ],
  ['a shorter expiry renews', { policy: shorter }, 'renew'],
  ['a longer expiry renews', { policy: { ...policy, validityMs: 200 * hourMs } }, 'renew'],
  [
    'nodes spread that',
    { policy: shorter, policyChangedAtMs: nowMs, jitter: 0.5 },
    certificateSpreadMs / 2,
  ],
  ['other roots renew', { policy: rotated }, 'renew'],
  [
    'but not in a loop while a manager lags',
    { policy: rotated, renewedAtMs: nowMs },
    certificateRepeatMs,
  ],
  ['an expired certificate is reissued', { wallMs: 100 * hourMs + 1 }, 'reissue'],
  ['so is one from the future', { wallMs: -hourMs - 1 }, 'reissue'],
  ['a lost session may return', { sessionLostAtMs: nowMs }, certificateProbeMs],
  ['or the root may be retired', { sessionLostAtMs: 0, wallMs: 90 * hourMs }, 'probe'],
])('%s', (_, state, step) => {
  expect(planRenewal({ ...fresh, ...state })).toEqual(
    typeof step === 'number' ? { kind: 'wait', durationMs: step } : { kind: step },
  );
});
