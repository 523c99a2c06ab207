// A service's spec in the terms of its Compose file.
import { filesLabel } from '../../common/pure/labels/labels.ts';
import { pathVolumeStem } from '../../common/pure/volumes/path-volumes.ts';
import { parseTreeReferences } from '../../common/pure/stacks/tree-mounts.ts';
import type { Mount, ServiceSpec } from '../../proto/http/docker-specs.ts';
import { stackNamespaceLabel } from '../../proto/http/release-request.ts';
import type { FieldChange } from '../../proto/http/service-changes.ts';

/** Any other field may hold a password: a variable, a command, a label or a driver's option. */
const publicField =
  /^(?:Image|Mode|ForceUpdate|Resources|Placement|EndpointSpec|Labels\.shoal\.http)(?:\.|$)/;

/** The value of a changed field as far as it cannot hold a password. */
export function publicValue({ Field }: FieldChange, value: string): string | undefined {
  if (Field === 'Mounts')
    return value.replaceAll(/[^\n]+/g, (json) => mountText(JSON.parse(json) as Mount));
  return publicField.test(Field) ? value : undefined;
}

export function fieldTitle({ Field }: FieldChange): string {
  return Field.replace(/^Labels\.shoal\.http\./, 'Route ').replace(/^Env\./, 'Variable ');
}

/** Includes the project's read-only files, which are no mounts in the spec. @param paths of the project, such as `./data` */
export function mountsOf(
  { Labels, TaskTemplate: { ContainerSpec } }: ServiceSpec,
  paths: readonly string[],
): string[] {
  const stack = Labels?.[stackNamespaceLabel] ?? '';
  const mounts = (ContainerSpec?.Mounts ?? []).map((mount) => {
    const stem = mount.Source?.match(/^(.+)-[\da-f]{8}$/)?.[1];
    const fitting = paths.filter((path) => pathVolumeStem(stack, path) === stem);
    // Only the checksum tells `./a/b` from `./a-b`, and a browser has no CRC-32.
    return mountText(mount, fitting.length === 1 ? fitting[0] : undefined);
  });
  try {
    const trees = parseTreeReferences(
      ContainerSpec?.Labels?.[filesLabel] ?? Labels?.[filesLabel] ?? '',
    );
    for (const { target, writable } of trees)
      if (!writable)
        mounts.push(mountText({ Type: 'project files', Target: target, ReadOnly: true }));
  } catch {
    // An older release may have stored the label unchecked. It then mounts nothing.
  }
  return mounts;
}

function mountText(
  { Type, Source, Target, ReadOnly, VolumeOptions }: Mount,
  path?: string,
): string {
  const source = [path ?? Source, VolumeOptions?.Subpath].filter(Boolean).join('/');
  return `${source || Type} at ${Target}${ReadOnly ? ' (read-only)' : ''}`;
}
