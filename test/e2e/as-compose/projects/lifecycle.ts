/** Restarts, exit states and the order of services. */
import { override, sh, type NamedDifference, type Projects } from '../project.ts';

const top = { volumes: { log: {} } };
const volumes = ['log:/m'];
const runsOnce: NamedDifference = {
  facts: /runs$/,
  after: ['edit', 'up again'],
  plan: 'has finished and does not run again',
};
export const newContainer: NamedDifference = {
  facts: /^app starts$/,
  after: ['edit'],
  plan: 'gets new containers',
};

export const lifecycle: Projects = {
  'restart-absent': {
    services: { app: { restart: undefined } },
    shows: ['app state=exited (3)'],
    // Users expect a restart, so the plan does not mention it.
    differences: [{ facts: /state/, after: ['crash'], plan: '' }],
  },
  'restart-no': {
    services: { app: { restart: 'no' } },
    edit: 'true',
    shows: ['app state=exited (3)', 'app starts=2'],
    differences: [newContainer],
  },
  'restart-on-failure': {
    services: {
      app: { restart: 'on-failure:3' },
      done: { restart: 'on-failure', command: 'true' },
    },
    shows: ['app starts=2', 'done state=exited (0)'],
  },
  'one-shot': {
    services: {
      app: { volumes },
      seed: { restart: 'no', volumes, command: sh('echo run >>/m/runs') },
    },
    top,
    shows: ['app content /m/runs=run run run'],
    differences: [runsOnce],
  },
  migration: {
    services: {
      app: {
        volumes,
        command: sh('test -f /m/runs && exec serve'),
        depends_on: { migrate: { condition: 'service_completed_successfully' } },
      },
      migrate: { restart: undefined, volumes, command: sh('sleep 1; echo run >>/m/runs') },
    },
    top,
    shows: ['app content /m/runs=run', 'migrate state=exited (0)'],
    differences: [runsOnce],
  },
  'healthy-first': {
    services: {
      app: {
        command: sh('ask db >/tmp/first; exec serve'),
        depends_on: { db: { condition: 'service_healthy' } },
      },
      db: {
        command: sh('sleep 2; exec serve db'),
        healthcheck: { test: 'ask 127.0.0.1 | grep =db', interval: '2s', retries: 20 },
      },
    },
    probes: { app: 'cat /tmp/first' },
    shows: ['app ask db=db', 'db state=running (healthy)'],
  },
  'restart-with-dependency': {
    services: {
      db: {},
      app: {
        volumes,
        command: sh('echo run >>/m/runs; exec serve'),
        depends_on: { db: { condition: 'service_started', restart: true } },
      },
    },
    top,
    shows: ['app content /m/runs=run run run'],
    differences: [newContainer],
  },
  'stop-signal': {
    services: {
      app: {
        volumes,
        stop_signal: 'SIGHUP',
        command: sh('trap "sleep 1; echo hup >>/m/signals; exit 0" HUP; serve & wait $!'),
      },
    },
    top,
    shows: ['app content /m/signals=hup hup'],
  },
  'stop-order': {
    services: {
      app: {
        volumes,
        depends_on: ['db'],
        command: sh('trap "sleep 1; ask db >>/m/last; exit 0" TERM; serve & wait $!'),
      },
      db: { command: 'serve db' },
    },
    top,
    shows: ['app content /m/last=ask db=db ask db=db'],
  },
  'stop-start': {
    services: { app: {} },
    stops: true,
    shows: ['app state=exited (0)'],
  },
  profiles: {
    services: { app: {}, debug: { profiles: ['debug'] } },
    files: override({ orphan: { image: '$IMAGE' } }),
    edit: 'rm compose.override.yaml; echo COMPOSE_PROFILES=debug >.env',
    shows: ['orphan state=running', 'debug state=running', 'app starts=2'],
  },
};
