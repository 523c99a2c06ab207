// The data of a project that is too large for a seed. A deploy imports it before the release starts.
import type { StackPlan } from '../../../proto/http/stacks.ts';
import type { ProjectPath } from '../../compose/paths/project-paths.ts';
import { humanBytes } from '../../../common/pure/text/byte-size.ts';
import { printable } from '../../render/text.ts';
import { checkImport, importVolume, type CheckedImport } from '../volumes/archives/import.ts';
import type { ArchiveHost } from '../volumes/archives/port.ts';
import { CliError, type CommandContext, DaemonError } from '../context.ts';
import { followVolumeOperation } from '../volumes/follow-volume.ts';

/**
 * Checks each import and says where it goes. It reads no file, and changes nothing.
 * @throws CliError if one would be refused
 */
export async function planLargeData(
  context: CommandContext,
  {
    plan,
    paths,
    archives,
  }: {
    readonly plan: StackPlan;
    readonly paths: readonly ProjectPath[];
    readonly archives: ArchiveHost;
  },
  signal: AbortSignal,
): Promise<readonly CheckedImport[]> {
  const imports: CheckedImport[] = [];
  for (const { path, volume: name, large } of plan.Errors.length > 0 ? [] : paths) {
    if (large === undefined || name === undefined) continue;
    const refuse = (why: string): never => {
      const skip = `To deploy without the local files, set x-shoal.mounts in the service to { ${path}: empty }.`;
      throw new CliError(
        [`${path}: ${why}`, skip, 'nothing was changed'].map((line) => printable(line)).join('\n'),
      );
    };
    const source = await archives.open(large.directory, large.leftOut, signal);
    const defaultNode = plan.VolumeNodes?.[name];
    const query = { name, defaultNode, stack: plan.Stack, source: source.fingerprint };
    const checked = await checkImport(context, query, signal).catch((error: unknown) => {
      if (error instanceof DaemonError && error.status < 500) refuse(error.detail);
      throw error;
    });
    if (defaultNode === undefined)
      refuse(
        'data of this size goes to one node, and its service is not tied to one: set x-shoal.volumes to exclusive or shared',
      );
    const fate = checked.OperationID === '' ? 'goes to' : 'has already been uploaded to';
    context.err(`  ${printable(`${path} (${humanBytes(source.size)}) ${fate} ${checked.Node}`)}\n`);
    if (plan.Preview)
      context.err(
        `! volume ${printable(name)} is imported before the release, so it outlasts the preview\n`,
      );
    imports.push({ query, checked, source });
  }
  return imports;
}

/** Returns once every volume has its data. What an interrupted deploy has imported is not sent again. */
export async function importLargeData(
  context: CommandContext,
  imports: readonly CheckedImport[],
  signal: AbortSignal,
): Promise<void> {
  for (const one of imports) {
    const operationId = one.checked.OperationID;
    if (operationId === '') context.err(await importVolume(context, one, signal));
    else await followVolumeOperation(context, { name: one.query.name, operationId }, signal);
  }
}
