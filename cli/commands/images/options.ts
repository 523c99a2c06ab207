import type { OutputFlags } from '../context.ts';
import type { PushFlags } from './images.ts';
import type { LoginFlags } from './registries.ts';
import { type CliCommand, removeAction, type RunBody } from '../../verbs.ts';

/** Adds `push`, `image` and `registry`. */
export function addImageVerbs(program: CliCommand, run: RunBody): void {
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
  program.group('image', 'manage pushed images', (image) => addPushedVerbs(image, run));
  program.group('registry', "manage the cluster's registry logins", (registry) =>
    addRegistryVerbs(registry, run),
  );
}

function addPushedVerbs(group: CliCommand, run: RunBody): void {
  group
    .listCommand('list pushed images and the nodes that hold them')
    .listOptions()
    .action(async (flags: OutputFlags) => {
      const { runImageLs } = await import('./images.ts');
      await run((context, signal) => runImageLs(context, flags, signal));
    });
  group
    .removeCommand('remove pushed tags, and their copies on the nodes')
    .argument('<tag...>', 'NAME or NAME:TAG')
    .action(removeAction('/shoal/images', run));
}

function addRegistryVerbs(group: CliCommand, run: RunBody): void {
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
    .action(removeAction('/shoal/registries', run));
  group
    .listCommand('list logins, without their passwords')
    .listOptions()
    .action(async (flags: OutputFlags) => {
      const { runRegistryLs } = await import('./registries.ts');
      await run((context, signal) => runRegistryLs(context, flags, signal));
    });
}
