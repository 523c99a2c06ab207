import { setImmediate as turn } from 'node:timers/promises';
import { expect } from 'vitest';

import { Wakeup } from '../../../common/run/wakeup.ts';
import { ImagePlacer } from '../../../manager/images/placement/placement-job.ts';
import { ReleasesRig } from './releases-rig.ts';

/** Releases whose leader has the nodes fetch images first. */
export class FetchRig extends ReleasesRig {
  /** The node and image of each call, as `n1 db:2`. */
  asked = [];
  imagePgdata = {};
  /** The version of the database that a node finds in an image. */
  databaseOf = (_image) => '';
  /** What a node does with an image. */
  fetch = async (_image) => undefined;
  archive = async () => undefined;
  progress = () => '';
  #term = new AbortController();

  /** Starts a leader that knows nothing of earlier fetches. */
  lead() {
    this.#term.abort();
    this.#term = new AbortController();
    const call = async (nodeId, { image = 'files', keepsCopy }) => {
      const response = {
        isInspected: true,
        database: this.databaseOf(image),
        pgdata: this.imagePgdata[image.replace(/@.*/, '')] ?? '',
        volumePaths: this.imageVolumes[image.replace(/@.*/, '')] ?? [],
      };
      if (keepsCopy) return response;
      this.asked.push(`${nodeId} ${image.replace(/@.*/, '')}`);
      await this.fetch(image);
      return response;
    };
    // The barrier never returns, so the job lists no standbys and no spares.
    const barrier = (signal) => new Wakeup().next(signal);
    this.images = new ImagePlacer({
      proposer: { view: this.view, barrier },
      subscribe: (_, wake) => {
        const timer = setInterval(wake, 1);
        return () => clearInterval(timer);
      },
      channelTo: (nodeId) => ({
        unary: async ({ name }, request) => {
          if (name.endsWith('readProgress')) return { text: this.progress() };
          if (!name.endsWith('archiveImage')) return await call(nodeId, request);
          this.asked.push(`${nodeId} archive`);
          return await this.archive();
        },
      }),
      clock: { nowMs: () => this.nowMs, sleep: (_, signal) => turn(undefined, { signal }) },
    });
    this.images.run(0, this.#term.signal).catch(() => undefined);
    this.newLeader();
  }

  async verdict({ Release }) {
    const step = () => {
      this.run(1000);
      return this.status(Release);
    };
    await expect
      .poll(step, { interval: 5, timeout: 10_000 })
      .toHaveProperty('EndedAt', expect.any(String));
    return await this.status(Release);
  }

  [Symbol.dispose]() {
    this.#term.abort();
  }
}
