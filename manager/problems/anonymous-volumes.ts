import { mapInSteps, type Steps } from '../../common/pure/steps.ts';
import { Table } from '../../proto/gen/objects.ts';
import { copiesOf } from '../homes/copies.ts';
import { droppedVolumesOf, unkeptPathsOf } from '../homes/slots.ts';
import { servicesOfStack } from '../releases/stack.ts';
import type { ServiceRow } from '../store/rows.ts';
import type { StoreView } from '../store/view.ts';
import type { Finding, ProblemSources } from './finding.ts';

/** Services of releases whose image declares a volume that an older node or manager cannot keep, or no longer declares one that has data. */
export function* anonymousVolumeFindings({ view }: ProblemSources): Steps<readonly Finding[]> {
  const found = yield* mapInSteps(view.rows(Table.stacks), ({ id }) =>
    servicesOfStack(view, id).flatMap(
      (service) => findingOf(view, service) ?? droppedData(view, service) ?? [],
    ),
  );
  return found.flat();
}

function findingOf(view: StoreView, service: ServiceRow): Finding | undefined {
  const { name } = service.current.spec;
  const unkept = unkeptPathsOf(view, service);
  return (
    unkept && {
      kind: 'volume-anonymous',
      subject: { Type: 'service', ID: service.id, Name: name },
      cause: `service ${name} mounts nothing at ${unkept.paths}, where its image keeps data: each new task starts without that data`,
      remedy: `upgrade all managers and the service's nodes, which then keep the data`,
      sinceMs: unkept.sinceMs,
    }
  );
}

/** Only the node learns that a new image keeps its data at another path, so the plan cannot say it. */
function droppedData(view: StoreView, { id, current }: ServiceRow): Finding | undefined {
  const { name } = current.spec;
  const volume = droppedVolumesOf(view, current.spec).find((one) =>
    copiesOf(view, one.name).some(({ copy }) => !copy.empty),
  );
  return (
    volume && {
      kind: 'volume-anonymous',
      subject: { Type: 'service', ID: id, Name: name },
      cause: `service ${name} runs without the data of volume ${volume.name}, because its image no longer declares ${volume.target}`,
      remedy: `deploy the former image again; if the data may be lost, remove the volume or declare the path disposable in x-shoal.mounts`,
      sinceMs: current.writtenAtMs,
    }
  );
}
