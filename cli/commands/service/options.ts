import type { InspectFlags } from '../inspect.ts';
import type { ServiceCreateFlags } from './create.ts';
import type { ServiceLogsFlags } from '../logs/logs.ts';
import type { ListFlags } from './ls.ts';
import type { ServicePsFlags } from './ps.ts';
import type { ServiceRollbackFlags, ServiceUpdateFlags } from './update.ts';
import type { WaitFlags } from './wait.ts';
import {
  addCreateOptions,
  addLogOptions,
  addUpdateOptions,
  addWaitOptions,
} from './spec-options.ts';
import { addRemoveVerb, type CliCommand, type RunBody } from '../../verbs.ts';

/** Adds the verbs about services. */
export function addServiceVerbs(program: CliCommand, run: RunBody): void {
  program.group('service', 'manage services', (service) => {
    addCreate(service, run);
    addLists(service, run);
    addInspect(service, run);
    addLogs(service, run);
    addUpdate(service, run);
    addPromote(service, run);
    addRollback(service, run);
    addScale(service, run);
    addRemoveVerb(service, '/services', run);
  });
}

function addCreate(service: CliCommand, run: RunBody): void {
  const create = service
    .command('create')
    .description('create a service and wait until its tasks run')
    .passThroughOptions()
    .argument('<image>', 'image of the containers, such as nginx:1.27')
    .argument('[command...]', 'arguments for the entry point of the image');
  addWaitOptions(create);
  create.fillLazily(addCreateOptions);
  create.action(async (image: string, args: string[], flags: ServiceCreateFlags) => {
    const { runServiceCreate } = await import('./create.ts');
    await run((context, signal) => runServiceCreate(context, { image, args, flags }, signal));
  });
}

function addLists(service: CliCommand, run: RunBody): void {
  service
    .listCommand('list services')
    .repeatableOption('-f, --filter <key=value>', 'filter the list (repeatable)')
    .option('-q, --quiet', 'print ids only')
    .listOptions()
    .action(async (flags: ListFlags) => {
      const { runServiceLs } = await import('./ls.ts');
      await run((context, signal) => runServiceLs(context, flags, signal));
    });
  service
    .command('ps')
    .description('list the tasks of services')
    .argument('<service...>', 'names or ids')
    .taskListOptions()
    .action(async (services: string[], flags: ServicePsFlags) => {
      const { runServicePs } = await import('./ps.ts');
      await run((context, signal) => runServicePs(context, { services, flags }, signal));
    });
}

function addInspect(service: CliCommand, run: RunBody): void {
  service
    .command('inspect')
    .description('show the details of services, as JSON unless --pretty')
    .argument('<service...>', 'names or ids')
    .option('--pretty', 'print human-readable text')
    .inspectOptions('print JSON, which is the default')
    .action(async (services: string[], flags: InspectFlags) => {
      const { runServiceInspect } = await import('./inspect.ts');
      await run((context, signal) => runServiceInspect(context, { services, flags }, signal));
    });
}

function addLogs(service: CliCommand, run: RunBody): void {
  addLogOptions(service.command('logs'))
    .description('show the logs of a service or task')
    .argument('<service|task>', 'name or id')
    .action(async (target: string, flags: ServiceLogsFlags) => {
      const { runServiceLogs } = await import('../logs/logs.ts');
      await run((context, signal) => runServiceLogs(context, { target, flags }, signal));
    });
}

function addUpdate(service: CliCommand, run: RunBody): void {
  const update = service
    .command('update')
    .description('change a service and wait until it has converged')
    .argument('<service>', 'name or id');
  addWaitOptions(update.acceptOption());
  update.fillLazily(addUpdateOptions);
  update.action(async (name: string, flags: ServiceUpdateFlags) => {
    const { runServiceUpdate } = await import('./update.ts');
    await run((context, signal) => runServiceUpdate(context, { service: name, flags }, signal));
  });
}

function addRollback(service: CliCommand, run: RunBody): void {
  addWaitOptions(service.command('rollback').acceptOption())
    .description('roll a service back to its previous spec')
    .argument('<service>', 'name or id')
    .action(async (name: string, flags: ServiceRollbackFlags) => {
      const { runServiceRollback } = await import('./update.ts');
      await run((context, signal) => runServiceRollback(context, { service: name, flags }, signal));
    });
}

function addPromote(service: CliCommand, run: RunBody): void {
  addWaitOptions(service.command('promote'))
    .description('end the canary of a service and continue its update')
    .argument('<service>', 'name or id')
    .action(async (name: string, flags: WaitFlags) => {
      const { runServicePromote } = await import('./update.ts');
      await run((context, signal) => runServicePromote(context, { service: name, flags }, signal));
    });
}

function addScale(service: CliCommand, run: RunBody): void {
  addWaitOptions(service.command('scale'))
    .description('set the number of replicas of services')
    .argument('<service=replicas...>', 'such as web=6')
    .action(async (targets: string[], flags: WaitFlags) => {
      const { runServiceScale } = await import('./scale.ts');
      await run((context, signal) => runServiceScale(context, { targets, flags }, signal));
    });
}
