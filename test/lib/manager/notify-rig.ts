import { onTestFinished } from 'vitest';

import { ShoalError } from '../../../common/pure/errors.ts';
import { awaitSignal } from '../../../common/run/await-signal.ts';
import { NotifierControl } from '../../../manager/reports/api/notifier-control.ts';
import { Notifications } from '../../../manager/reports/notify/notifications.ts';
import { notifierFindings } from '../../../manager/reports/problems/notifiers.ts';
import { createOp, homeOf, putOp } from '../../../manager/store/ops.ts';
import {
  newRelease,
  newStack,
  newStackReleases,
  ReleaseState,
  Table,
} from '../../../proto/gen/objects.ts';
import { problemId, problemKinds } from '../../../proto/http/problems.ts';
import { KeptLog } from '../fakes/kept-log.ts';
import { noCa } from '../fakes/no-signer.ts';
import { VirtualClock } from '../fakes/virtual-clock.ts';
import { context } from './control-rig.ts';
import { StoreProposer } from './store-proposer.ts';

export function problem(Kind, Name, Cause = `${Name} is in trouble`) {
  const Subject = { Type: Kind.startsWith('node') ? 'node' : 'service', ID: `id-${Name}`, Name };
  const ID = problemId(Kind, Subject);
  const Severity = problemKinds[Kind];
  return { ID, Kind, Severity, Subject, Cause, Since: '2026-01-01T00:00:00Z', Remedy: 'fix it' };
}

/** A leader's notifications on virtual time, with a scripted problem list and scripted webhooks. */
export class NotifyRig {
  readonly proposer = new StoreProposer();
  readonly fixture = this.proposer.fixture;
  readonly clock = new VirtualClock({ wallStartMs: this.fixture.wallMs });
  readonly api = new NotifierControl({
    proposer: this.proposer,
    newSetId: this.proposer.newSetId,
    ca: { ...noCa, clock: this.clock },
  });
  problems = [];
  polls = 0;
  /** Every request, with its time and the name of its notifier. */
  requests = [];
  /** The status, a mail's outcome or `hang`, by the notifier's name. The default is 200. */
  answers = {};
  #term;

  constructor() {
    this.#lead();
    onTestFinished(() => this.#resign());
  }

  /** What `shoal status` would say of the notifiers. */
  get failures() {
    return notifierFindings({ view: this.fixture.view }).map(({ cause }) => cause);
  }

  add(Name = 'ops', fields = {}) {
    const URL = `https://user:hush@${Name}.test:8443/hush?hush`;
    return this.api.add(context, { Name, Type: 'json', URL, ...fields });
  }

  /** Resolves to the error's message, or to undefined. */
  async test(name = 'ops') {
    const result = this.api
      .test(context, name)
      .catch((thrown: unknown) => (thrown as Error).message);
    await this.pass(11);
    return await result;
  }

  async pass(seconds) {
    await this.clock.settle();
    await this.clock.advance(seconds * 1000);
    this.fixture.wallMs = this.clock.wallMs();
  }

  async changeLeader(meanwhile = () => undefined) {
    await this.#resign();
    this.fixture.term += 1;
    meanwhile();
    this.#lead();
  }

  /** Returns the data of the JSON messages since the last call. */
  take() {
    return this.requests.splice(0).map(({ body }) => JSON.parse(body).data);
  }

  titles() {
    return this.take().map(({ Title }) => Title);
  }

  /** Stores a release of the stack `shop` that has just ended. */
  release(fields = {}) {
    this.fixture.wallMs += 1;
    const before = this.fixture.view.row(Table.stacks, 'shop')?.releases.history;
    const number = (before?.length ?? 0) + 1;
    const ended = { state: ReleaseState.releaseSucceeded, endedAtMs: this.fixture.wallMs };
    const release = newRelease({ id: `r${number}`, number, ...ended, ...fields });
    const releases = newStackReleases({ history: [...(before ?? []), release] });
    const op = before
      ? putOp({ ...homeOf.stackReleases, key: 'shop' }, { kind: 'stackReleases', value: releases })
      : createOp({ kind: 'stack', value: newStack({ id: 'shop', releases }) });
    this.fixture.change({ ops: [op] });
  }

  async #resign() {
    this.#term.stop.abort(new ShoalError('notLeader', 'deposed'));
    await this.#term.ended.catch((error) => {
      if (error.code !== 'notLeader') throw error;
    });
  }

  #lead() {
    const { proposer, clock } = this;
    const { subscribe, newSetId } = proposer;
    const problems = async () => {
      this.polls += 1;
      const failure = this.failures.map((cause) => problem('notify-failed', 'cluster', cause));
      return [...this.problems, ...failure.slice(0, 1)];
    };
    const send = async (request, signal) => {
      const name = new URL(request.url).hostname.split('.')[0];
      this.requests.push({ ...request, name, atMs: clock.nowMs() });
      const status = this.answers[name] ?? 200;
      if (status !== 'hang' && !status.explainsTimeout) return { status };
      await awaitSignal(Promise.withResolvers().promise, signal).catch(String);
      return status === 'hang' ? { error: 'aborted' } : status;
    };
    const parts = {
      proposer,
      clock,
      subscribe,
      newSetId,
      problems,
      sendWebhook: send,
      sendMail: async (mail, signal) => {
        const result = await send(mail, signal);
        return result.status === 200 ? { error: '' } : (result.status ?? result);
      },
      log: new KeptLog(),
    };
    const stop = new AbortController();
    this.#term = { stop, ended: new Notifications(parts, this.fixture.term).run(stop.signal) };
  }
}
