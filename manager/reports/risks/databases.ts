import {
  databaseAtPath,
  databaseOfImage,
  usualDirectory,
} from '../../../common/pure/volumes/databases.ts';
import { containerPathOf } from '../../../common/pure/volumes/image-volumes.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import { MountType, type ServiceSpec } from '../../../proto/gen/specs.ts';
import { copiesOf } from '../../volumes/rules/copies.ts';
import { disposablePaths, withImageMounts } from '../../volumes/rules/slots.ts';
import { replicasAtMost, volumeOf } from '../../volumes/rules/databases/writers.ts';
import { serviceSubject } from '../problems/finding.ts';
import { isJobSpec } from '../../store/job.ts';
import { isUp } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import type { RiskFinding, RiskSources } from './finding.ts';
import { inComposeFile, labelRemedy } from './remedies.ts';
import {
  containerCause,
  containerDatabases,
  walRemedy,
} from '../../volumes/rules/databases/seen-databases.ts';
import type { ServiceRow } from '../../store/rows.ts';
import { openDatabase } from '../../specs/ports/open-database.ts';
import { ComposeLabel } from '../../../common/pure/labels/labels.ts';

/** Programs for which people use a database's image without its server. */
const clientProgram =
  /\b(?:psql|pg_dump(?:all)?|pgbench|mysqldump|mariadb-dump|mongo(?:dump|sh?)|(?:redis|valkey)-cli|sentinel)\b|^(?:sleep|tail) /;

/** Databases that lose their data with their container. */
export function databaseRisks({ view }: RiskSources): readonly RiskFinding[] {
  return view.services().flatMap((service) => {
    const seen = seenRisks(view, service);
    if (seen.length > 0) return seen;
    const { spec } = service.current;
    const { image = '', env = [], command = [], args = [] } = spec.task?.container ?? {};
    const database = databaseOfImage(image);
    if (database === undefined || isJobSpec(spec)) return [];
    if (clientProgram.test([...command, ...args].join(' '))) return [];
    // The image's own volumes are known once a task runs.
    if (!view.tasksOfService(service.id).some(isUp)) return [];
    const directory = usualDirectory(image, env);
    if (hasPlace(view, withImageMounts(view, spec), directory)) return [];
    return {
      kind: 'database-no-volume',
      subject: serviceSubject(service),
      instance: service.id,
      cause: `service ${spec.name} keeps its ${database} data in no volume, so a new task starts without it`,
      remedy: `dump the data first, because this starts the database empty: ${mountRemedy(view, spec, directory)}`,
    };
  });
}

export function exposedDatabaseRisks({ view }: RiskSources): readonly RiskFinding[] {
  return view.services().flatMap((service) => {
    const { spec } = service.current;
    const open = openDatabase(service.id, spec);
    if (open === undefined) return [];
    const place = inComposeFile(view, spec);
    return {
      kind: 'database-exposed',
      subject: serviceSubject(service),
      instance: open.instance,
      cause: `service ${spec.name} ${open.cause}`,
      remedy: place
        ? `remove "ports" or publish ${open.loopback} for ${place}, and deploy it`
        : labelRemedy(view, spec, { [ComposeLabel.portAddresses]: open.loopback }),
    };
  });
}

/** One finding of each kind, for what the nodes have seen. */
function seenRisks(view: StoreView, service: ServiceRow): readonly RiskFinding[] {
  const { spec } = service.current;
  const byKind = Map.groupBy(containerDatabases(view, service), ({ mount }) => !mount);
  return [...byKind.values()].flatMap(([found, ...others]) =>
    found === undefined
      ? []
      : {
          kind: found.mount ? 'database-file-mount' : 'database-no-volume',
          subject: serviceSubject(service),
          instance: service.id,
          cause: `service ${spec.name} ${containerCause(found)}${others.map(({ database, path }) => `; the same holds for its ${database} data in ${path}`).join('')}`,
          remedy: found.mount
            ? walRemedy(found)
            : `dump the data first, because this starts the database empty: ${mountRemedy(view, spec, found.directory)}${others.length > 0 ? ', and likewise for the other paths' : ''}; until then, or until you accept this risk, the container neither sleeps nor leaves its node`,
        },
  );
}

/** True when a mount holds the data, or the user has declared that it may be lost. */
function hasPlace(view: StoreView, spec: ServiceSpec, directory: string): boolean {
  const { mounts = [], env = [], command = [], args = [] } = spec.task?.container ?? {};
  const kept = mounts.filter(
    ({ type, source, readOnly }) => !readOnly && (source !== '' || type === MountType.tmpfs),
  );
  const copies = kept.flatMap((mount) => copiesOf(view, volumeOf(spec, mount)));
  if (copies.some(({ copy }) => copy.database !== '')) return true;
  const isCertain = env.some((entry) => entry.startsWith('PGDATA=/'));
  const settings = [...env, ...command, ...args].join(' ');
  const named = settings.match(/(?<=(?:dirs?|path|data|-D)[ =])\/\S+/gi) ?? [];
  const candidates = isCertain ? [directory] : [directory, ...named];
  // A path that only looks like a database's, such as `/var/lib/postgres`, holds no data if its volume is empty.
  const mayGuess = !isCertain && (copies.length === 0 || copies.some(({ copy }) => !copy.empty));
  return [...kept.map(({ target }) => containerPathOf(target)), ...disposablePaths(spec)].some(
    (path) =>
      candidates.some((one) => `${one}/`.startsWith(`${path}/`)) ||
      (mayGuess && databaseAtPath(path, env) !== undefined),
  );
}

function mountRemedy(view: StoreView, spec: ServiceSpec, directory: string): string {
  const place = inComposeFile(view, spec);
  if (place !== undefined) return `mount a volume at ${directory} for ${place}, and deploy it`;
  const replicas = replicasAtMost(spec);
  const source = `${spec.name}-data${replicas > 1 && replicas < Infinity ? '-{{.Task.Slot}}' : ''}`;
  const mount = shellQuote(`type=volume,source=${source},target=${directory}`);
  return `run "shoal service update --mount-add ${mount} ${spec.name}"`;
}
