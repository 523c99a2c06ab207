/** Volumes, paths of the project, and paths of the host. */
import { sh, type Projects } from '../project.ts';

/** Appends a line to the file at each start. */
const appending = (path: string) => sh(`echo run >>${path}; exec serve`);

export const mounts: Projects = {
  'named-volume': {
    services: {
      app: { user: 'app', volumes: ['data:/seed'], command: appending('/seed/runs') },
      reader: { volumes: ['data:/m:ro'], depends_on: ['app'] },
    },
    top: { volumes: { data: {} } },
    probes: { reader: 'writable /m' },
    shows: ['reader content /m/runs=run run run run', 'reader writable /m=no'],
  },
  'anonymous-volume': {
    services: { app: { volumes: ['/m'], command: appending('/m/runs') } },
    shows: ['app content /m/runs=run run run'],
    differences: [{ facts: /runs$/, after: ['up again'], plan: 'the anonymous volume is kept' }],
  },
  'host-path': {
    services: {
      app: { volumes: ['/srv/shop/logs:/m'], command: appending('/m/runs') },
      reader: { volumes: ['/srv/shop:/m:ro'] },
    },
    shows: ['reader content /m/logs/runs=run run run run'],
  },
  'read-only-files': {
    services: { app: { user: 'app', volumes: ['./conf:/m/conf:ro', './key:/m/key:ro'] } },
    files: `mkdir -p conf/empty; echo one | tee key conf/run conf/old 'conf/a b'; ln -s run conf/link
      chmod 755 conf/run; chmod 600 key; chown 2000:2000 key`,
    edit: `rm conf/old; echo two | tee key conf/new; echo 'services: { app: { environment: [A=1] } }' >compose.override.yaml`,
    probes: { app: 'writable /m/key' },
    shows: ['app content /m/key=two', 'app link /m/conf/link=run'],
  },
  'owned-directory': {
    services: { app: { user: 'app', volumes: ['./data:/m'], command: appending('/m/runs') } },
    files: 'echo data >.gitignore; mkdir -m 700 data; chown 2000:2000 data',
    shows: ['app content /m/runs=run run run run'],
  },
  'missing-directory': {
    services: { app: { volumes: ['./data:/seed'], command: appending('/seed/runs') } },
    probes: { app: 'show /seed' },
    shows: ['app owner /seed=0:0', 'app content /seed/runs=run run run run'],
  },
  'existing-data': {
    services: { app: { user: 'app', volumes: ['./data:/m'], command: appending('/m/rows') } },
    files: 'echo data >.gitignore; mkdir -m 750 data; echo old >data/rows; chown -R 2000:50 data',
    edit: 'echo local >data/added',
    shows: ['app content /m/rows=old run run run', 'app content /m/added=local'],
    differences: [{ facts: /\/m\/added$/, after: ['edit', 'up again'], plan: 'compose cp' }],
  },
  'late-file': {
    services: { app: { volumes: ['./certs:/m:ro'] } },
    files: 'mkdir certs',
    edit: 'echo certificate >certs/site.pem',
    shows: ['app content /m/site.pem=certificate'],
    differences: [{ facts: /^app starts$/, after: ['edit'], plan: 'until the new task' }],
  },
  'shared-file': {
    services: {
      app: { volumes: ['./a.conf:/m/a.conf'], command: appending('/m/a.conf') },
      reader: { volumes: ['./a.conf:/m/a.conf:ro'] },
    },
    files: 'echo shipped >a.conf',
    shows: ['reader content /m/a.conf=shipped run run run run'],
  },
  'nested-paths': {
    services: {
      app: { volumes: ['./site/uploads:/m'], command: appending('/m/photo') },
      web: { volumes: ['./site:/m:ro'] },
    },
    files: 'echo uploads >.gitignore; mkdir -p site/uploads; echo page >site/index',
    shows: ['web content /m/uploads/photo=run run run run'],
  },
  'nested-data': {
    services: {
      app: {
        volumes: ['./data:/m'],
        command: sh('mkdir -p /m/in; echo run >>/m/in/job; exec serve'),
      },
      worker: { volumes: ['./data/in:/m'], command: appending('/m/done') },
    },
    files: 'echo data >.gitignore',
    shows: ['worker content /m/job=run run run run', 'app content /m/in/done=run run'],
  },
};
