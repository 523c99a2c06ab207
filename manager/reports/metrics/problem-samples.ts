import type { CollectedSpec, Sample } from '../../../common/ports/metrics.ts';
import { asId } from '../../../common/pure/ids.ts';
import { parseRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import { problemKinds, type Problem } from '../../../proto/http/problems.ts';
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';
import type { StoreView } from '../../store/view.ts';
import { groupProblems } from '../../../proto/http/problem-groups.ts';

const subjectLabels = ['kind', 'service', 'stack', 'node', 'network', 'volume', 'domain'];
const count: CollectedSpec = {
  name: 'shoal_problems',
  help: 'Problems that `shoal status` lists.',
  type: 'gauge',
  labels: ['kind', 'severity'],
};
const since: CollectedSpec = {
  name: 'shoal_problem_since_timestamp_seconds',
  help: 'When the problem began, in seconds since 1970.',
  type: 'gauge',
  labels: subjectLabels,
};
const link: CollectedSpec = {
  name: 'shoal_problem_cause_info',
  help: 'Links a problem that has effects, and each of them, to that cause.',
  type: 'gauge',
  labels: [...subjectLabels, 'cause_kind', 'cause', 'level'],
};

/** A count for every kind, and a series for each problem, whose subject is the label of its type. */
export function* problemSamples(view: StoreView, problems: readonly Problem[]): Generator<Sample> {
  const byKind = Map.groupBy(problems, ({ Kind }): string => Kind);
  for (const [kind, severity] of Object.entries(problemKinds))
    yield { spec: count, labels: { kind, severity }, value: byKind.get(kind)?.length ?? 0 };
  for (const { cause, effects, level } of groupProblems(problems)) {
    const ofCause = { cause_kind: cause.Kind, cause: cause.Subject.Name, level };
    for (const { Kind, Subject, Since } of [cause, ...effects]) {
      const { Type, ID, Name } = Subject;
      const service = Type === 'service' ? view.service(asId<'service'>(ID)) : undefined;
      const labels = {
        kind: Kind,
        ...(Type !== 'cluster' && { [Type]: Name }),
        ...(service && { stack: service.current.spec.labels.get(stackNamespaceLabel) ?? '' }),
      };
      yield { spec: since, labels, value: (parseRfc3339(Since) ?? 0) / 1000 };
      if (effects.length > 0) yield { spec: link, labels: { ...labels, ...ofCause }, value: 1 };
    }
  }
}
