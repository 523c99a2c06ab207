/**
 * The name of the volume that stands for a path of the project, without the checksum at its end.
 * Clusters store these names: never change the rule.
 */
export function pathVolumeStem(stack: string, path: string): string {
  const readable = path.replace(/^[./]+/, '').replace(/[^\w.-]/g, '-');
  return `${stack}_${readable.slice(-60) || 'project'}`;
}
