// A cluster with a registry whose tags move, and with the leader's update schedules.
import { expect } from 'vitest';
import { systemCalendar as calendar } from '../../../common/platform/calendar.ts';
import { newerTags } from '../../../common/pure/images/tag-versions.ts';
import { UpdateScheduler } from '../../../manager/images/updates/schedule-job.ts';
import { newVerdicts } from '../../../manager/reports/notify/verdicts.ts';
import { imageUpdateFindings } from '../../../manager/reports/problems/image-updates.ts';
import {
  newNewerTags,
  newNotifierState,
  newSeenDatabase,
  newVolumeInventory,
  Table,
} from '../../../proto/gen/objects.ts';
import { newPlatform } from '../../../proto/gen/specs.ts';
import { ReleasesRig } from './releases-rig.ts';

export const hourMs = 3_600_000;
export const digestOf = (letter) => `sha256:${letter.repeat(64)}`;
export const volumes = { data: { name: 'shop_data' } };
const after = (name, condition) => ({ [name]: { condition, required: true } });
export const app = {
  db: { volumes: [{ type: 'volume', source: 'data', target: '/data' }] },
  migrate: { image: 'app:1', depends_on: after('db', 'service_started') },
  web: { image: 'app:1', depends_on: after('migrate', 'service_completed_successfully') },
};
export const atOnce = 'apply 00:00-24:00 after 0s';
export const keyed = (updates, more = {}) => ({ volumes, 'x-shoal': { updates, ...more } });

export class UpdatesRig extends ReleasesRig {
  /** A letter for each tag's digest, or the registry's error. The default is `a`. */
  tags = {};
  architectures = ['amd64'];
  /** The tags of every repository, or the error of their listing. */
  listed = [];
  /** What a node finds in an image, by `tag@letter`. */
  builds = {};
  problems = [];
  messages = [];
  /** The hour of each background lookup, by tag. */
  asked = {};
  #notifier = newNotifierState();

  constructor(options?) {
    super(options);
    this.advance(Date.UTC(2030, 0, 1) - this.fixture.wallMs);
    this.nowMs = 0;
    this.caller.context.actor = { kind: 'user', name: 'local' };
    this.caller.lookUpImage = async (tag) => {
      this.lookups.push(tag);
      const { digest, refusal: message } = this.#registry(tag);
      const platforms = this.architectures.map((architecture) => newPlatform({ architecture }));
      return digest ? { kind: 'found', digest, platforms } : { kind: 'unpinned', message };
    };
  }

  override answerCall = ({ name }, { image }) => {
    if (image === undefined) return undefined;
    if (name.endsWith('findNewerTags')) {
      if (this.listed instanceof Error) throw this.listed;
      return newNewerTags(newerTags(image, this.listed));
    }
    if (!image.includes('@')) {
      (this.asked[image] ??= []).push(new Date(this.fixture.wallMs).getUTCHours());
      return this.#registry(image);
    }
    const build = this.builds[image.replace(/sha256:(.).*/, '$1')];
    if (build instanceof Error) throw build;
    return { created: '2029-06-01T00:00:00Z', database: '', fingerprint: image, ...build };
  };

  #registry(tag) {
    const value = this.tags[tag] ?? 'a';
    const { architectures } = this;
    return { digest: value.length === 1 ? digestOf(value) : '', refusal: value, architectures };
  }

  get releases() {
    return this.view.row(Table.stacks, 'shop').releases;
  }

  override async finish({ Plan, Release }) {
    for (
      let left = 1000;
      Release && left > 0 && !(await this.status(Release, Plan.Stack)).EndedAt;
      left -= 1
    )
      this.run(1000);
    return { Plan, ...(Release && (await this.status(Release, Plan.Stack))) };
  }

  /** One pass of a leader that remembers nothing. */
  pass() {
    const { proposer, api } = this;
    const log = { at: (_, text, { error }) => expect.fail(`${text}: ${error.message}`) };
    const clock = { wallMs: () => this.fixture.wallMs };
    const parts = { proposer, newSetId: proposer.newSetId, api, calendar, clock, log };
    const calls = { channelTo: (id) => api.channelTo(id), problems: async () => this.problems };
    return new UpdateScheduler({ ...parts, ...calls }, 0).pass(new AbortController().signal);
  }

  async live(hours) {
    for (let left = hours; left > 0; left -= 1) {
      await this.pass();
      await this.finish({ Plan: { Stack: 'shop' }, Release: this.releases.history.at(-1).number });
      const { verdicts, images, tags, stored } = newVerdicts(this.view, this.#notifier);
      this.#notifier = { ...this.#notifier, ...stored };
      const all = [
        ...verdicts.filter(({ Text }) => Text.startsWith('scheduled')),
        ...images,
        ...tags,
      ];
      this.messages.push(...all.map(({ Text, Undo }) => (Undo ? `${Text} | ${Undo}` : Text)));
      this.advance(hourMs - (this.fixture.wallMs % hourMs));
      this.run();
    }
  }

  /** Deploys, moves a tag, and sets the key. */
  async schedule(services, more = keyed(atOnce), tags = { 'app:1': 'b' }) {
    await this.deploy(services, { volumes });
    this.tags = tags;
    this.started.length = 0;
    return await this.deploy(services, more);
  }

  letters(...names) {
    return names.map((name) => this.named(name).current.spec.task.container.image.at(-1)).join('');
  }

  async updateImages(request = {}) {
    this.started.length = 0;
    return await this.finish(await this.api.updates.update(this.caller, 'shop', request));
  }

  async outdated() {
    const all = await this.api.updates.check(this.caller, 'shop');
    return all.map(({ Service, State, Reason }) => [Service, State, Reason ?? []].flat().join(' '));
  }

  async stop(name) {
    await this.api.stacks.command(this.caller, 'shop', {
      Verb: 'stop',
      Waves: [[this.named(name).id]],
    });
    this.run(2000);
  }

  /** The node finds a dump in the service's container. */
  findDump(name) {
    const [{ id: taskId, nodeId }] = this.view.tasksOfService(this.named(name).id);
    const { volumes } = this.view.node(nodeId).status.description;
    const databases = [newSeenDatabase({ taskId, database: 'Redis', path: '/data/dump.rdb' })];
    this.nodeDescription(nodeId, { volumes: newVolumeInventory({ ...volumes, databases }) });
  }

  findings() {
    return imageUpdateFindings({ view: this.view, nowMs: this.fixture.wallMs }).map(
      ({ cause }) => cause,
    );
  }
}
