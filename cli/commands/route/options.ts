import type { OutputFlags } from '../context.ts';
import type { InspectFlags } from '../inspect.ts';
import { addDnsVerbs } from './dns-options.ts';
import type { RouteConfigFlags } from './routes.ts';
import type { CliCommand, RunBody } from '../../verbs.ts';

/** Adds the verbs about HTTP routes. The `shoal.http.*` labels of a service create and change the routes themselves. */
export function addRouteVerbs(program: CliCommand, run: RunBody): void {
  program
    .group('route', 'show HTTP routes and change their settings', (route) => {
      addVerbs(route, run);
      addSettingsVerbs(route, run);
      addDnsVerbs(route, run);
    })
    .addHelpText(
      'after',
      '\nA load balancer can check each node with GET /.well-known/shoal/health on the\nroute ports: 200 means that the node should get clients, and 503 says why not.',
    );
}

function addVerbs(route: CliCommand, run: RunBody): void {
  route
    .listCommand('list the routes with their healthy tasks')
    .listOptions()
    .action(async (flags: OutputFlags) => {
      const { runRouteLs } = await import('./routes.ts');
      await run((context, signal) => runRouteLs(context, flags, signal));
    });
  route
    .command('inspect')
    .description('show routes with their requests, errors and latency, summed over the nodes')
    .argument('<service...>', 'names or ids of the services')
    .option('--pretty', 'print text for people')
    .inspectOptions()
    .action(async (refs: string[], flags: InspectFlags) => {
      const { runRouteInspect } = await import('./routes.ts');
      await run((context, signal) => runRouteInspect(context, { refs, flags }, signal));
    });
}

function addSettingsVerbs(route: CliCommand, run: RunBody): void {
  route
    .command('ca')
    .description('print the root certificate of the internal CA, for clients to trust')
    .action(async () => {
      const { runRouteCa } = await import('./routes.ts');
      await run(runRouteCa);
    });
  route
    .command('config')
    .description('show the settings of all routes, or change those that are given')
    .option('--http-port <port>', 'the port for HTTP on every node (initially 80)')
    .option('--https-port <port>', 'the port for HTTPS on every node (initially 443)')
    .repeatableOption(
      '--trusted-proxies <list>',
      'addresses, CIDR ranges or service:NAME whose forwarding headers are believed, or "none"; replaces the list',
    )
    .repeatableOption(
      '--proxy-protocol-from <list>',
      'addresses or CIDR ranges of load balancers that send the PROXY protocol, or "none"; replaces the list',
    )
    .option(
      '--client-connections <count>',
      'the connections, and the requests in flight, of one client on a node; "auto" limits a client only when the proxy is nearly full (initially auto)',
    )
    .choiceOption('--access-log <state>', 'log every request on its node', ['on', 'off'])
    .option(
      '--acme-directory <url>',
      'order certificates from this ACME CA and accept its terms, or "none"',
    )
    .choiceOption(
      '--acme-accept-terms <state>',
      "without a directory, order from Let's Encrypt and accept its terms",
      ['on', 'off'],
    )
    .option('--acme-contact <address>', 'the e-mail address of the ACME account, or "none"')
    .option(
      '--acme-ca <file>',
      'PEM roots to trust for the ACME directory instead of the public ones, or "none"',
    )
    .option('--acme-retry', 'repeat failed orders now')
    .jsonOption()
    .action(async (flags: RouteConfigFlags) => {
      const { runRouteConfig } = await import('./routes.ts');
      await run((context, signal) => runRouteConfig(context, flags, signal));
    });
}
