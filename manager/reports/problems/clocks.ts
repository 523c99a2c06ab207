import { formatRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import { agreeing } from '../../specs/nodes/clock-vote.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { clusterSubject, nodeSubject, type Finding, type ProblemSources } from './finding.ts';

const minuteMs = 60_000;
const hourMs = 60 * minuteMs;
const dayMs = 24 * hourMs;
/** No other clock can tell whether a jump was a fault or its repair, so the problem ends by itself. */
const jumpShownMs = hourMs;
const advice = 'for example with "timedatectl set-ntp true"';

/** Nodes whose clocks differ from the others, and a recent jump that cluster time has followed. */
export function clockFindings(sources: ProblemSources): readonly Finding[] {
  return [...differing(sources), ...jumped(sources)];
}

function differing({ clocks, nowMs }: ProblemSources): readonly Finding[] {
  const readings = clocks?.readings ?? [];
  // Cluster time follows small errors of the leader's clock, so the median is the better reference.
  const near = agreeing(readings, nowMs).map(({ wallMs }) => wallMs);
  const times = near.length % 2 === 0 ? [...near, nowMs] : near;
  const rightMs = times.toSorted((left, right) => left - right)[(times.length - 1) / 2] ?? nowMs;
  return readings
    .filter(({ wallMs }) => Math.abs(wallMs - rightMs) > minuteMs)
    .map(({ node, wallMs }) => ({
      kind: 'clock-wrong',
      subject: nodeSubject(node),
      cause: `the clock of node ${nodeName(node)} is ${spanText(wallMs - rightMs)} ${wallMs > rightMs ? 'ahead of' : 'behind'} the cluster's time`,
      remedy: `set the clock of ${nodeName(node)}, or of the other nodes if it is right, ${advice}`,
    }));
}

function jumped({ clocks, nowMs }: ProblemSources): readonly Finding[] {
  const { last, fromMs = 0 } = clocks?.record ?? {};
  if (last?.isSuspect !== true || nowMs - last.toMs > jumpShownMs) return [];
  const how = `${spanText(last.toMs - fromMs)} ${last.toMs > fromMs ? 'forward' : 'back'}`;
  const cause = `the managers' clock has jumped ${how}, to ${formatRfc3339(last.toMs - (last.toMs % 1000))}`;
  const remedy = `if that time is wrong, set the clock, ${advice}; otherwise this warning ends an hour after the jump`;
  return [{ kind: 'clock-wrong', subject: clusterSubject, cause, remedy, sinceMs: last.toMs }];
}

function spanText(signedMs: number): string {
  const ms = Math.abs(signedMs);
  if (ms >= 2 * dayMs) return `${Math.round(ms / dayMs)} days`;
  if (ms >= 1.9 * hourMs) return `${Math.round(ms / hourMs)} hours`;
  return ms >= 2 * minuteMs
    ? `${Math.round(ms / minuteMs)} minutes`
    : `${Math.round(ms / 1000)} seconds`;
}
