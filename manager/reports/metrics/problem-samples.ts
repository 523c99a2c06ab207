import type { CollectedSpec, Sample } from '../../../common/ports/metrics.ts';
import { asId } from '../../../common/pure/ids.ts';
import { parseRfc3339 } from '../../../common/pure/rfc3339.ts';
import { problemKinds, type Problem } from '../../../proto/http/problems.ts';
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';
import type { StoreView } from '../../store/view.ts';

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
  labels: ['kind', 'service', 'stack', 'node', 'network', 'volume', 'domain'],
};

/** A count for every kind, and a series for each problem, whose subject is the label of its type. */
export function* problemSamples(view: StoreView, problems: readonly Problem[]): Generator<Sample> {
  const byKind = Map.groupBy(problems, ({ Kind }): string => Kind);
  for (const [kind, severity] of Object.entries(problemKinds))
    yield { spec: count, labels: { kind, severity }, value: byKind.get(kind)?.length ?? 0 };
  for (const { Kind, Subject, Since } of problems) {
    const { Type, ID, Name } = Subject;
    const service = Type === 'service' ? view.service(asId<'service'>(ID)) : undefined;
    const labels = {
      kind: Kind,
      ...(Type !== 'cluster' && { [Type]: Name }),
      ...(service && { stack: service.current.spec.labels.get(stackNamespaceLabel) ?? '' }),
    };
    yield { spec: since, labels, value: (parseRfc3339(Since) ?? 0) / 1000 };
  }
}
