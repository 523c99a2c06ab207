import { formatRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import { mapInSteps, type Steps } from '../../../common/pure/steps.ts';
import { problemKinds, transitionKinds, type Problem } from '../../../proto/http/problems.ts';
import { compareText } from '../../store/order.ts';
import { addressFindings } from './addresses.ts';
import { anonymousVolumeFindings } from './anonymous-volumes.ts';
import { certificateFindings } from './certificates.ts';
import { clockFindings } from './clocks.ts';
import { isLeftToRestore, restoreFindings } from './cluster-restore.ts';
import { dormantLabelFindings } from './dormant-labels.ts';
import { encryptionFindings } from './encryption.ts';
import { treeFindings } from './file-trees.ts';
import { idOf, type Finding, type ProblemSources } from './finding.ts';
import { imageUpdateFindings } from './image-updates.ts';
import { missingImageFindings } from './images.ts';
import { memoryFindings } from './memory.ts';
import { memoryKillFindings } from './memory-kills.ts';
import { networkFindings } from './networks.ts';
import { nodeFindings } from './nodes.ts';
import { quorumFindings } from './quorum.ts';
import { missedJobFindings } from './missed-jobs.ts';
import { notifierFindings } from './notifiers.ts';
import { pathFindings } from './paths.ts';
import { refusalFindings } from './refusals.ts';
import { releaseFindings, withReleaseOutages } from './releases.ts';
import { repeatsServiceDown, routeFindings } from './routes.ts';
import { serviceFindings } from './services.ts';
import {
  missingStandbyFindings,
  nextKernelFindings,
  repeatsMissingStandby,
  standbyFindings,
} from './standbys.ts';
import { volumeFindings } from './volumes.ts';
import { outputIn } from '../../../common/pure/access/private-text.ts';
import { frozenFindings } from './frozen-containers.ts';
import { groupFindings } from './groups.ts';
import { previewFindings } from './previews.ts';
import { machineFindings } from './machines.ts';
import { impairmentFindings } from './impairments.ts';
import { hasEndedWithCause, linkCauses } from './causes.ts';
import { killedUpgradeFindings, maintenanceFindings, withMaintenance } from './maintenance.ts';
import { transitionFindings } from './transitions.ts';
import { waitFindings } from './waits.ts';

/** The checks that take one step each. */
const checks: readonly ((sources: ProblemSources) => readonly Finding[])[] = [
  quorumFindings,
  restoreFindings,
  encryptionFindings,
  nodeFindings,
  impairmentFindings,
  clockFindings,
  machineFindings,
  memoryFindings,
  memoryKillFindings,
  pathFindings,
  addressFindings,
  routeFindings,
  refusalFindings,
  releaseFindings,
  waitFindings,
  missedJobFindings,
  previewFindings,
  imageUpdateFindings,
  treeFindings,
  frozenFindings,
  missingImageFindings,
  networkFindings,
  certificateFindings,
  volumeFindings,
  standbyFindings,
  nextKernelFindings,
  missingStandbyFindings,
  notifierFindings,
  maintenanceFindings,
  killedUpgradeFindings,
];

/** How many problems of one list get a suggested change. Each tries a placement on every node. */
const suggestionsMax = 10;
/** A problem that two lists within this time both have has lasted in between. */
const continuousMs = 120_000;

const ranks = new Map(Object.keys(problemKinds).map((kind, rank) => [kind, rank]));

/**
 * Computes the cluster's problems. It remembers the start of each, which would otherwise move when
 * the task history is trimmed or a retry fails again.
 */
export class ProblemList {
  #starts: ReadonlyMap<string, number> = new Map();
  #computedAtMs = 0;

  /** Returns the problems, most urgent first. The store may change between steps. */
  *compute(
    sources: ProblemSources,
    { suggests }: { readonly suggests: boolean },
  ): Steps<Problem[]> {
    const found = [
      // A cause may begin or end while the services are checked, so it is looked for before and after.
      nodeFindings(sources).filter(({ kind }) => kind === 'node-down'),
      yield* transitionFindings(sources),
      yield* serviceFindings(sources),
      yield* transitionFindings(sources),
      ...(yield* mapInSteps(checks, (check) => check(sources))),
      yield* anonymousVolumeFindings(sources),
      yield* groupFindings(sources),
      yield* dormantLabelFindings(sources),
    ];
    const findings = withReleaseOutages(sources, found.flat())
      .filter((one, _, all) => !isLeftToRestore(sources, one) && !repeatsServiceDown(one, all))
      .filter((one, _, all) => !repeatsMissingStandby(sources, one, all))
      .filter((one) => !hasEndedWithCause(sources, one))
      .map((one) => ({ ...one, sinceMs: this.#startOf(one, sources.nowMs) }))
      .toSorted(compareFindings);
    yield;
    const suggested = new Set<Finding>(
      suggests ? findings.filter(({ suggest }) => suggest).slice(0, suggestionsMax) : [],
    );
    const remedyOf = (one: Finding): string =>
      (suggested.has(one) ? one.suggest?.() : undefined) ?? one.remedy;
    const starts = new Map<string, number>();
    const problems: Problem[] = [];
    const byId = Map.groupBy(findings, idOf);
    const links = yield* linkCauses(sources.view, byId);
    const causes = new Set(links.values());
    for (const [ID, all] of byId) {
      const isTransition = all.some(({ kind }) => transitionKinds.has(kind));
      const same = isTransition || all[0]?.kind === 'node-down' ? all.slice(-1) : all;
      const [first] = same;
      if (first === undefined || (isTransition && !causes.has(ID))) continue;
      starts.set(ID, first.sinceMs);
      const Output = joined(same.map(({ cause }) => outputIn(cause) ?? ''));
      problems.push({
        ID,
        Kind: first.kind,
        Severity: problemKinds[first.kind],
        Subject: first.subject,
        Cause: joined(same.map(({ cause }) => cause)),
        ...(Output === '' ? {} : { Output }),
        Since: formatRfc3339(first.sinceMs),
        Remedy: joined(same.map(remedyOf)),
        ...(first.warnings && { Warnings: first.warnings }),
        ...(links.has(ID) && { CausedBy: links.get(ID) }),
      });
      yield;
    }
    [this.#starts, this.#computedAtMs] = [starts, sources.nowMs];
    return withMaintenance(problems);
  }

  /** After a longer gap between two lists, a remembered start may be that of an earlier outage. */
  #startOf(one: Finding, nowMs: number): number {
    const known = this.#starts.get(idOf(one));
    if (known !== undefined && Math.abs(nowMs - this.#computedAtMs) <= continuousMs) return known;
    return Math.min(nowMs, one.sinceMs || nowMs);
  }
}

function compareFindings(left: Finding, right: Finding): number {
  const byKind = (ranks.get(left.kind) ?? 0) - (ranks.get(right.kind) ?? 0);
  const byUse = Number(left.isUnused === true) - Number(right.isUnused === true);
  return byKind || byUse || compareText(left.subject.Name, right.subject.Name);
}

function joined(texts: readonly string[]): string {
  return [...new Set(texts)].filter(Boolean).join('; ');
}
