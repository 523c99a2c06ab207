// Judges the requests that an update's new tasks stall or refuse, although the old tasks served their paths. The proxies make that comparison.
import { isSurelyAbove, shareOf, type Sample } from './error-shares.ts';
import { trafficWindowMsMax, type TrafficFigures } from './traffic-view.ts';

/** The lowest limit for the share of such requests. A release may remove a page, or add a slow one. */
const limitMin = 0.2;
const recentMs = 10_000;
/** A server may accept connections before its application has loaded, so the fault must last this long. */
const lastingMs = { newlyStalled: 25_000, newlyRefused: 10_000 };

type Kind = keyof typeof lastingMs;
type Read = (windowMs: number) => TrafficFigures;

/** The requests that got a status below 400. */
export function servedIn({ requests, errors, clientErrors, abandoned }: TrafficFigures): number {
  return Math.max(0, requests - errors - clientErrors - abandoned);
}

/** Returns undefined if the new tasks look fine, and no `cause` while it is too early to tell. */
export function regressionOf(
  sides: { readonly fresh: Read; readonly old: Read },
  maxErrors: number,
): { readonly cause?: string } | undefined {
  const limit = Math.max(limitMin, maxErrors);
  const found = (['newlyStalled', 'newlyRefused'] as const).flatMap((kind) => {
    const sample = (windowMs: number): Sample => {
      const figures = sides.fresh(windowMs);
      return { attempts: servedIn(figures) + figures[kind], failures: figures[kind] };
    };
    const [recent, all] = [sample(recentMs), sample(Infinity)];
    if (shareOf(recent.attempts >= 0.5 ? recent : all) <= limit) return [];
    const isLasting = all.failures - sample(lastingMs[kind]).failures >= 0.5;
    const isSure = [recent, sample(trafficWindowMsMax), all].some((one) =>
      isSurelyAbove(one, limit),
    );
    const isProven = isLasting && (isSure || servesNothing(kind, sides.fresh(Infinity)));
    const isOutage = kind === 'newlyStalled' && hangsToo(sides.old(lastingMs[kind]));
    return [isProven && !isOutage ? { cause: causeOf(kind, all) } : {}];
  });
  return found.find((one) => 'cause' in one) ?? found[0];
}

/** A quiet route gives no large sample, so a few requests decide if the new tasks have served none. */
function servesNothing(kind: Kind, all: TrafficFigures): boolean {
  const enough = kind === 'newlyRefused' ? 3 : all.hanging > 0 ? 1 : 2;
  return servedIn(all) < 0.5 && Math.round(all[kind]) >= enough;
}

function hangsToo(old: TrafficFigures): boolean {
  return servedIn(old) < 0.5 && old.abandoned >= 0.5;
}

function causeOf(kind: Kind, { attempts, failures }: Sample): string {
  const count = `${Math.round(failures)} of ${Math.round(attempts)} requests`;
  return kind === 'newlyStalled'
    ? `the new tasks left ${count} unanswered, which the old tasks did not`
    : `the new tasks answered ${count} with a 4xx status, for paths that the old tasks served`;
}
