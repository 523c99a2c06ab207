// The life-size project is a project of the walks, with Redis, large images and full volumes.
import type { Project } from '../../walk/project.ts';

export const lifeSizeProject: Project = {
  web: {
    image: 'site:1',
    version: 0,
    replicas: 2,
    isChecked: true,
    startSeconds: 0,
    hasEarlyPort: false,
    volume: 'uploads',
    isBuilt: true,
    sharesBuild: true,
  },
  db: {
    name: 'db',
    image: 'postgres:17',
    version: 0,
    isChecked: true,
    volume: 'data',
    isFixedName: false,
    backupMode: 'pause',
  },
  migrate: { version: 1 },
  worker: { version: 0, stopSeconds: 0, isSingleton: false },
};

/** The service that mounts each volume. */
export const volumeServices = { data: 'db', uploads: 'web', queue: 'redis' };

/** Adds what a `Project` cannot describe to its Compose file. The worker then writes to Redis and to the largest table. */
export function lifeSizeFile(file: string): string {
  const { services, volumes, ...rest } = JSON.parse(file);
  services.redis = {
    image: 'redis:7',
    restart: 'always',
    healthcheck: { test: ['CMD', 'redis-cli', 'ping'], interval: '5s' },
    volumes: ['queue:/data'],
  };
  services.db.environment.SHARED_BUFFERS = '128MB';
  Object.assign(services.worker.environment, { DATABASE: 'db', QUEUE: 'redis' });
  services.worker.depends_on = {
    ...services.web.depends_on,
    redis: { condition: 'service_healthy' },
  };
  return JSON.stringify({ ...rest, services, volumes: { ...volumes, queue: {} } }, undefined, 2);
}
