import type { CliCommand } from '../../verbs.ts';
import { usageError } from '../context.ts';

/** The options that say where a project's images come from. */
export function addImageOptions(command: CliCommand): CliCommand {
  const given = new Set<string>();
  return addLoginOption(
    command
      .option('--build', 'build the images even if the cluster has them from the same inputs')
      .option('--no-build', 'build nothing, and run the images that were pushed last')
      .on('option:build', () => given.add('build'))
      .on('option:no-build', () => given.add('no-build'))
      .hook('preAction', () => {
        if (given.size > 1) throw usageError('give only one of --build and --no-build');
      }),
  );
}

export function addLoginOption(command: CliCommand): CliCommand {
  return command.option(
    '--with-registry-auth',
    'pull the images with the "docker login" of this machine',
  );
}
