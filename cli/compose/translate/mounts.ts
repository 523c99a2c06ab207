import {
  disposableLabel,
  ComposeLabel,
  standbyLabel,
  VolumeLabel,
} from '../../../common/pure/labels/labels.ts';
import { isTmpfsOption } from '../../../common/pure/docker/tmpfs-options.ts';
import type { JsonRecord } from '../../../common/pure/text/json.ts';
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';
import type { ComposeMount } from '../model.ts';
import type { Place } from './findings.ts';
import { anonymousVolumeName, literal } from './names.ts';
import type { ServiceScope } from './scope.ts';
import { containerPathOf } from '../../../common/pure/volumes/image-volumes.ts';
import { holdsNoData } from '../../../common/pure/volumes/system-paths.ts';

export interface Mounts {
  readonly mounts: readonly JsonRecord[];
  /** Some mount ties the service to a node. */
  readonly hasHome: boolean;
  /** The service writes to a mount that outlives its tasks. */
  readonly hasData: boolean;
}

interface Translated {
  readonly mount?: JsonRecord | undefined;
  readonly hasHome: boolean;
  readonly hasData?: boolean;
}

/** Translates `volumes` and `tmpfs`. `own` has the user's labels. */
export function translateMounts(scope: ServiceScope, own: ReadonlyMap<string, string>): Mounts {
  const disposable = own.get(disposableLabel)?.split(',') ?? [];
  const { service, place } = scope;
  const all = (service.volumes ?? []).map((mount, index) => {
    const here = place.at('volumes', index);
    const one = disposable.includes(containerPathOf(mount.target))
      ? disposableMount(mount, here)
      : translateMount(scope, mount, here);
    return { ...one, hasData: (one.hasData ?? one.hasHome) && mount.read_only !== true };
  });
  const tmpfs = (service.tmpfs ?? []).map((text, index) =>
    shortTmpfs(text, place.at('tmpfs', index)),
  );
  return {
    mounts: [...all.flatMap(({ mount }) => (mount ? [mount] : [])), ...tmpfs],
    hasHome: all.some(({ hasHome }) => hasHome),
    hasData: all.some(({ hasData }) => hasData),
  };
}

function disposableMount(
  { type, source, target, read_only }: ComposeMount,
  place: Place,
): Translated {
  if (type !== 'volume' || source)
    place.refused(
      `${target} is declared disposable, which only an anonymous volume or an image's VOLUME can be`,
    );
  return { mount: { Type: type, Target: literal(target), ReadOnly: read_only }, hasHome: false };
}

function translateMount(scope: ServiceScope, mount: ComposeMount, place: Place): Translated {
  place.ignoreOthers(mount, 'type source target read_only bind volume tmpfs consistency');
  const base = { Type: mount.type, Target: literal(mount.target), ReadOnly: mount.read_only };
  switch (mount.type) {
    case 'volume':
      return volumeMount(scope, mount, place, base);
    case 'bind':
      return bindMount(scope, mount, place, base);
    case 'tmpfs': {
      const SizeBytes = place.at('tmpfs', 'size').bytes(mount.tmpfs?.size);
      const TmpfsOptions = { SizeBytes, Mode: mount.tmpfs?.mode };
      return { mount: { ...base, TmpfsOptions }, hasHome: false };
    }
    default:
      place.at('type').refused(`mounts of the type ${mount.type} are not supported`);
      return { hasHome: false };
  }
}

function volumeMount(
  { model, name, labels }: ServiceScope,
  mount: ComposeMount,
  place: Place,
  base: JsonRecord,
): Translated {
  place.at('volume').ignoreOthers(mount.volume, 'nocopy subpath');
  if (mount.volume?.labels?.[standbyLabel] !== undefined)
    place.at('volume').refused(`${standbyLabel} belongs in the labels of the top-level volume`);
  const volume = model.volumes?.[mount.source ?? ''];
  const Source = volume?.name ?? anonymousVolumeName(model.name, name, mount.target);
  if (volume === undefined) place.changed(`the anonymous volume is kept as the volume ${Source}`);
  const { driver = 'local', driver_opts: options = {} } = volume ?? {};
  const isPlain = driver === 'local' && Object.keys(options).length === 0;
  const VolumeOptions = {
    NoCopy: mount.volume?.nocopy,
    Subpath: mount.volume?.subpath,
    Labels: volume?.external ? undefined : { ...volume?.labels, [stackNamespaceLabel]: model.name },
    DriverConfig: isPlain ? undefined : { Name: driver, Options: options },
  };
  const hasHome = driver === 'local' && options['device'] === undefined;
  // A device that is a directory or a disk of the node, unlike a network share, is data of that node.
  if (driver === 'local' && /^\/(?!\/)/.test(options['device'] ?? ''))
    labels.set(ComposeLabel.sticky, 'true');
  return { mount: { ...base, Source, VolumeOptions }, hasHome, hasData: true };
}

function bindMount(
  scope: ServiceScope,
  mount: ComposeMount,
  place: Place,
  base: JsonRecord,
): Translated {
  place.at('bind').ignoreOthers(mount.bind, 'propagation create_host_path');
  const own = scope.facts.projectMount(scope.name, mount);
  if (own !== undefined) {
    for (const [label, value] of Object.entries(own.labels ?? {}))
      append(scope.containerLabels, label, value);
    return own;
  }
  const path = pathOf(mount);
  const isSystem = isSystemMount(mount);
  if (path.endsWith('/docker.sock'))
    place.changed("the socket is that of the task's node, and shows only that node's containers");
  if (!isSystem && /,|\{\{/.test(path)) place.refused('a host path cannot contain a comma or {{');
  else if (!isSystem) append(scope.labels, VolumeLabel.paths, outermostPath(scope, path));
  const BindOptions = {
    Propagation: mount.bind?.propagation,
    CreateMountpoint: mount.bind?.create_host_path !== false && !path.endsWith('.sock'),
  };
  return { mount: { ...base, Source: literal(path), BindOptions }, hasHome: !isSystem };
}

function pathOf({ source = '' }: ComposeMount): string {
  return source.replace(/(?<=.)\/+$/, '');
}

function isSystemMount(mount: ComposeMount): boolean {
  const path = pathOf(mount);
  return holdsNoData(path, mount.read_only === true);
}

/** A path inside one that any service mounts shares its home, so that both services see the same files. */
function outermostPath({ model, facts }: ServiceScope, path: string): string {
  const around = Object.entries(model.services)
    .filter(([, { deploy }]) => deploy?.mode?.startsWith('global') !== true)
    .flatMap(([name, { volumes = [] }]) =>
      volumes.filter(
        (mount) =>
          mount.type === 'bind' &&
          path.startsWith(`${pathOf(mount)}/`) &&
          !isSystemMount(mount) &&
          facts.projectMount(name, mount) === undefined,
      ),
    );
  return around.map(pathOf).toSorted()[0] ?? path;
}

function append(labels: Map<string, string>, name: string, item: string): void {
  const before = labels.get(name);
  if (before?.split(',').includes(item) === true) return;
  labels.set(name, before === undefined ? item : `${before},${item}`);
}

/** Translates `PATH[:OPTIONS]`. */
function shortTmpfs(text: string, place: Place): JsonRecord {
  const [path = '', rest = ''] = text.split(/:(.*)/s);
  const options = new Map(
    rest.split(',').map((option): [string, string] => {
      const [name = '', value = ''] = option.split('=');
      return [name, value];
    }),
  );
  const given = rest.split(',').filter((option) => !/^(?:|ro|rw|(?:size|mode)=.*)$/s.test(option));
  const others = given.filter((option) => !isTmpfsOption(option));
  if (others.length > 0) place.ignored(`these options are not supported: ${others.join(', ')}`);
  const mode = options.get('mode');
  if (mode !== undefined && !/^[0-7]{1,5}$/.test(mode)) place.refused('the mode must be octal');
  return {
    Type: 'tmpfs',
    Target: literal(path),
    ReadOnly: options.has('ro'),
    TmpfsOptions: {
      SizeBytes: place.bytes(options.get('size')),
      Mode: mode === undefined ? undefined : Number.parseInt(mode, 8),
      Options: given.filter(isTmpfsOption).map((option) => option.split('=')),
    },
  };
}
