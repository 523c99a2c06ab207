// The HTTP proxies that are compared. Each has one thread, routes the host `localhost` to the same backend, and adds forwarding headers.
import { spawn } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { limits } from '../../../common/pure/limits.ts';
import { bundleProgram } from '../../../deploy/bundle/bundle.ts';
import { newProxyHttp, type ProxyCertificate } from '../../../proto/gen/node.ts';
import type { ProxyClient } from '../../../worker/proxy/client.ts';
import { startProxyDaemon } from '../../lib/worker/proxy-daemon.ts';
import { routeTo } from '../../lib/worker/proxy-routes.ts';
import { freePort } from '../../lib/sockets.ts';
import { started, type Subject } from '../proxy/subjects.ts';

export interface HttpSubject extends Subject {
  readonly tlsPort: number;
}

interface ShoalSubject extends HttpSubject {
  /** The requests in the traffic reports so far. */
  readonly reported: () => number;
}

const never = new AbortController().signal;
/**
 * The search path for the proxies, including the folder where `npm run test:suite` installs Traefik.
 */
const path = `${process.env['PATH']}:${join(import.meta.dirname, '../../../node_modules/.cache/traefik/bin')}`;
const haproxyHead = `global
  nbthread 1
  maxconn 1000
defaults
  mode http
  timeout connect 2s
  timeout client 1h
  timeout server 1h
`;

/** A second HAProxy that answers every request with 1 kB, because it takes little of the CPU that the proxies need. */
export async function startBackend(): Promise<Subject> {
  const port = await freePort();
  const config = `${haproxyHead}frontend backend
  bind 127.0.0.1:${port}
  http-request return status 200 content-type text/plain string ${'x'.repeat(1024)}
`;
  return await run('haproxy', port, ['-db', '-f', 'haproxy.cfg'], { 'haproxy.cfg': config });
}

/** Starts the proxy as the package has it, with the daemon's client, which collects the traffic reports. */
export async function startShoal(
  backendPort: number,
  certificate: ProxyCertificate,
  { fields = {}, bundle = bundleProgram } = {},
): Promise<ShoalSubject> {
  const root = await mkdtemp(join(tmpdir(), 'shoal-bench-'));
  await writeFile(join(root, 'package.json'), '{ "type": "module" }');
  await bundle('worker/proxy/process/main.ts', root);
  const entry = join(root, 'worker/proxy/process/main.js');
  const daemon = await startProxyDaemon(join(root, 'proxy'), entry);
  const [port, tlsPort] = await Promise.all([freePort(), freePort()]);
  const group = { port: backendPort, backends: [{ taskId: 'task', address: '127.0.0.1' }] };
  // The second route only opens the HTTPS port. The first has no TLS, so that plain requests are not redirected.
  const routes = [
    routeTo('localhost', group, { port: backendPort, ...fields }),
    routeTo('localhost', group, { pathPrefix: '/tls', tls: true }),
  ];
  await daemon.client.apply(
    1,
    [],
    never,
    newProxyHttp({ routes, httpPort: port, httpsPort: tlsPort, clientConnections: 50_000 }),
  );
  await daemon.client.setCertificates({ certificates: [certificate], challenges: [] }, never);
  const { pid } = daemon.client.status();
  const life = new AbortController();
  let reported = 0;
  const collecting = collectReports(daemon.client, life.signal, (count) => (reported += count));
  return {
    name: 'shoal',
    pid,
    port,
    tlsPort,
    reported: () => reported,
    [Symbol.asyncDispose]: async () => {
      await using _daemon = daemon;
      life.abort();
      await collecting;
    },
  };
}

/** Takes reports at the pace of the agent's `trafficReporter`. */
async function collectReports(
  client: ProxyClient,
  signal: AbortSignal,
  count: (requests: number) => void,
): Promise<void> {
  try {
    for (let isFirst = true; ; isFirst = false) {
      const { versions, more } = await client.nextTraffic(isFirst, signal);
      for (const { requests } of versions) count(requests);
      if (more) await sleep(limits.trafficReportMs, undefined, { signal });
    }
  } catch (error) {
    if (!signal.aborted) throw error;
  }
}

export async function startHaproxy(
  backendPort: number,
  { chainPem, keyPem }: ProxyCertificate,
): Promise<HttpSubject> {
  const [port, tlsPort] = await Promise.all([freePort(), freePort()]);
  const config = `${haproxyHead}frontend web
  bind 127.0.0.1:${port}
  bind 127.0.0.1:${tlsPort} ssl crt site.pem
  option forwardfor
  use_backend tasks if { req.hdr(host),field(1,:) -i localhost }
backend tasks
  http-reuse always
  server task 127.0.0.1:${backendPort}
`;
  const files = { 'haproxy.cfg': config, 'site.pem': chainPem + keyPem };
  return { ...(await run('haproxy', port, ['-db', '-f', 'haproxy.cfg'], files)), tlsPort };
}

export async function startTraefik(
  backendPort: number,
  { chainPem, keyPem }: ProxyCertificate,
): Promise<HttpSubject> {
  const [port, tlsPort] = await Promise.all([freePort(), freePort()]);
  const router = { rule: 'Host(`localhost`)', service: 'tasks' };
  const config = {
    http: {
      routers: {
        plain: { ...router, entryPoints: ['plain'] },
        tls: { ...router, entryPoints: ['tls'], tls: {} },
      },
      services: {
        tasks: { loadBalancer: { servers: [{ url: `http://127.0.0.1:${backendPort}` }] } },
      },
    },
    tls: { certificates: [{ certFile: chainPem, keyFile: keyPem }] },
  };
  const flags = [
    '--global.checkNewVersion=false',
    '--global.sendAnonymousUsage=false',
    `--entryPoints.plain.address=127.0.0.1:${port}`,
    `--entryPoints.tls.address=127.0.0.1:${tlsPort}`,
    '--providers.file.filename=routes.yml',
  ];
  return {
    ...(await run('traefik', port, flags, { 'routes.yml': JSON.stringify(config) })),
    tlsPort,
  };
}

/** nginx serves `page` as `/`, and 20 MB of such text as `/large.html`. */
export async function startPages(page: string): Promise<Subject> {
  const port = await freePort();
  const config = `daemon off; master_process off; pid nginx.pid; error_log /dev/null; events { worker_connections 2000; }
http { access_log off; sendfile on; keepalive_requests 1000000; default_type text/html; server { listen 127.0.0.1:${port}; root .; } }`;
  const files = { 'nginx.conf': config, 'index.html': page, 'large.html': page.repeat(200) };
  return await run('nginx', port, ['-p', '.', '-e', '/dev/null', '-c', 'nginx.conf'], files);
}

export async function startCaddy(backendPort: number): Promise<Subject> {
  const port = await freePort();
  const config = `{\n admin off\n auto_https off\n}\nhttp://localhost:${port} {\n bind 127.0.0.1\n encode zstd gzip\n reverse_proxy 127.0.0.1:${backendPort}\n}\n`;
  return await run('caddy', port, ['run'], { Caddyfile: config });
}

/** Starts a program in a new directory that holds `files`, and waits until it listens. */
async function run(
  program: string,
  port: number,
  flags: string[],
  files: Record<string, string>,
): Promise<Subject> {
  const cwd = await mkdtemp(join(tmpdir(), 'shoal-bench-'));
  for (const [name, text] of Object.entries(files)) await writeFile(join(cwd, name), text);
  const child = spawn(program, flags, {
    cwd,
    stdio: 'ignore',
    env: { ...process.env, PATH: path, GOMAXPROCS: '1', XDG_CONFIG_HOME: cwd, XDG_DATA_HOME: cwd },
  });
  return await started(program, child, port, () => rm(cwd, { recursive: true, force: true }));
}
