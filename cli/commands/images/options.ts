import type { Command } from 'commander';

import type { OutputFlags } from '../context.ts';
import type { PushFlags } from './images.ts';
import type { LoginFlags } from './registries.ts';
import { jsonOption, listFormatOption, type RunBody, type VerbPorts } from '../../verbs.ts';

/** Adds `push`, `image` and `registry`. */
export function addImageVerbs(program: Command, { run, lazy }: VerbPorts): void {
  program
    .command('push')
    .description(
      "make images of this machine's or the manager's engine usable on every node, without a registry",
    )
    .argument('<image...>', 'NAME or NAME:TAG')
    .option('--from <node>', "take the image from this node's engine instead")
    .option('--copies <count>', 'nodes that hold it at once; the others fetch it when they need it')
    .option('-q, --quiet', 'print only the pinned image')
    .action(async (images: string[], flags: PushFlags) => {
      const { runPush } = await import('./images.ts');
      const { dockerHost } = await import('../../platform/docker-host.ts');
      await run((context, signal) =>
        runPush(context, { images, flags, docker: dockerHost() }, signal),
      );
    });
  const image = program.command('image').description('manage pushed images');
  lazy.add(program, image, () => {
    addPushedVerbs(image, run);
  });
  const registry = program.command('registry').description("manage the cluster's registry logins");
  lazy.add(program, registry, () => {
    addRegistryVerbs(registry, run);
  });
}

function addPushedVerbs(group: Command, run: RunBody): void {
  group
    .command('ls')
    .alias('list')
    .description('list pushed images and the nodes that hold them')
    .addOption(jsonOption())
    .addOption(listFormatOption())
    .action(async (flags: OutputFlags) => {
      const { runImageLs } = await import('./images.ts');
      await run((context, signal) => runImageLs(context, flags, signal));
    });
  group
    .command('rm')
    .alias('remove')
    .description('remove pushed tags, and their copies on the nodes')
    .argument('<tag...>', 'NAME or NAME:TAG')
    .action(async (refs: string[]) => {
      const { runRemove } = await import('../remove.ts');
      await run((context, signal) => runRemove(context, { path: '/shoal/images', refs }, signal));
    });
}

function addRegistryVerbs(group: Command, run: RunBody): void {
  group
    .command('login')
    .description('store a login for every pull from a registry')
    .argument('<registry>', 'host name, such as ghcr.io or docker.io')
    .requiredOption('-u, --username <name>', 'user name')
    .option('--password-stdin', 'read the password from all of standard input, without a prompt')
    .action(async (registry: string, flags: LoginFlags) => {
      const { runRegistryLogin } = await import('./registries.ts');
      await run((context, signal) => runRegistryLogin(context, { registry, flags }, signal));
    });
  group
    .command('logout')
    .description('remove the logins of registries')
    .argument('<registry...>', 'host names')
    .action(async (refs: string[]) => {
      const { runRemove } = await import('../remove.ts');
      await run((context, signal) =>
        runRemove(context, { path: '/shoal/registries', refs }, signal),
      );
    });
  group
    .command('ls')
    .alias('list')
    .description('list logins, without their passwords')
    .addOption(jsonOption())
    .addOption(listFormatOption())
    .action(async (flags: OutputFlags) => {
      const { runRegistryLs } = await import('./registries.ts');
      await run((context, signal) => runRegistryLs(context, flags, signal));
    });
}
