// ACME Renewal Information (RFC 9773). `schedule.ts` bounds the effect of a hint.
import { parseRfc3339 } from '../../common/pure/time/rfc3339.ts';
import { AcmeClient } from './acme-client.ts';
import { AcmeError, bodyOf, objectOf, retryAfterMs } from './acme-messages.ts';
import { acmeSettingsOf } from './acme-settings.ts';
import type { AttemptParts } from './attempt.ts';
import type { HttpsResponse } from './port.ts';
import { accountId, hostId } from './records.ts';

const hourMs = 3_600_000;
const polling = { minMs: 60_000, outageMs: hourMs, usualMs: 6 * hourMs, maxMs: 24 * hourMs };

type HintParts = Omit<AttemptParts, 'awaitChallenge'>;

/**
 * Asks the CA when to renew a host's certificate, and stores a new answer. Returns the delay until the next request.
 *
 * @throws ShoalError `unavailable` if the hint could not be stored
 */
export async function followHint(
  parts: HintParts,
  host: string,
  signal: AbortSignal,
): Promise<number> {
  const { platform, records, view, clock, log } = parts;
  const state = records.get(hostId(host));
  const id = platform.renewalId(state.chainPem);
  if (id === undefined) return Infinity;
  const settings = acmeSettingsOf(view());
  const accountKeyPkcs8 = records.get(accountId).keyPkcs8;
  const client = new AcmeClient({ ...parts, settings, accountKeyPkcs8, signal });
  try {
    const response = await client.renewalInfo(id);
    if (response === undefined) return polling.maxMs;
    // The hash spreads certificates over the window, and every leader picks the same time.
    const [high = 0, low = 0] = platform.signer.sha256(new TextEncoder().encode(id));
    const pickedMs = timeInWindow(response, (high * 256 + low) / 65_536);
    const renewalHintMs = Math.max(Math.min(pickedMs, state.notAfterMs), state.notBeforeMs, 1);
    if (renewalHintMs !== state.renewalHintMs)
      await records.update(hostId(host), { renewalHintMs }, 'certificate renewal hint', signal);
    return bounded(retryAfterMs(response, clock.wallMs()) || polling.usualMs);
  } catch (error) {
    if (!(error instanceof AcmeError)) throw error;
    log.at('info', 'cannot read the renewal hint of the CA', { host, cause: error.message });
    return bounded(error.retryAfterMs || (error.isTransient ? polling.outageMs : polling.usualMs));
  }
}

function timeInWindow(response: HttpsResponse, share: number): number {
  const { start, end } = objectOf(bodyOf(response)['suggestedWindow']);
  const [startMs, endMs] = [start, end].map((time) =>
    typeof time === 'string' ? parseRfc3339(time) : undefined,
  );
  if (startMs === undefined || endMs === undefined || endMs <= startMs)
    throw new AcmeError('the ACME server sent no valid renewal window');
  return 1000 * Math.floor((startMs + share * (endMs - startMs)) / 1000);
}

function bounded(delayMs: number): number {
  return Math.min(Math.max(delayMs, polling.minMs), polling.maxMs);
}
