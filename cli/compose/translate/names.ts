import { volumeNameAt } from '../../../common/pure/volumes/image-volumes.ts';
import { nameChecksum } from '../../../common/pure/text/name-checksum.ts';
import { pathVolumeStem } from '../../../common/pure/volumes/path-volumes.ts';

const maxNameLength = 63;

/**
 * Returns `name` if a service, network, secret or config may have it. Otherwise returns a valid
 * name that ends in a checksum of it. Clusters store these names: never change the rule.
 */
export function objectName(name: string): string {
  const isValid = name.length <= maxNameLength && /^[a-z\d](?:[\w-]*[a-z\d])?$/i.test(name);
  if (isValid) return name;
  const stem = name.replace(/[^\w-]/g, '-').replace(/^[-_]+/, '');
  return `${stem.slice(0, maxNameLength - 9) || 'x'}-${nameChecksum(name)}`;
}

/** The name of the volume that keeps a service's anonymous volume from one release to the next. */
export function anonymousVolumeName(stack: string, service: string, target: string): string {
  return volumeNameAt(`${stack}_${service}`, target);
}

/** The name of the volume that stands for a path of the project, such as `./data`, or in a preview for a fixed name. */
export function pathVolumeName(stack: string, path: string): string {
  return `${pathVolumeStem(stack, path)}-${nameChecksum(path)}`;
}

/** Escapes a value for a field in which the cluster expands Go templates. */
export function literal(text: string): string {
  return text.replaceAll('{{', '{{"{{"}}');
}
