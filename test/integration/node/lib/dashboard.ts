import type { Locator, Page } from 'playwright-core';
import { expect } from 'vitest';

import { axeViolations, Chromium, submitToken } from '../../../lib/peers/browser.ts';
import { MemberDaemon } from './member-daemon.ts';

/** Text that would run a script if a page treated it as HTML. */
export const markup = '<img src=x onerror=alert(1)><script>alert(2)</script>"\'&amp;';

/**
 * A manager over an in-memory engine, and its dashboard in Chromium. The helpers are arrow
 * functions, so a test file can destructure them before `start`.
 */
export class Dashboard implements AsyncDisposable {
  /** The address of the remote API. */
  readonly address: string;
  readonly flags: Readonly<Record<string, string>>;
  daemon!: MemberDaemon;
  browser!: Chromium;
  page!: Page;
  readonly #host: string;

  /** @param host a loopback address that no other test file uses */
  constructor(host: string) {
    this.#host = host;
    this.address = `${host}:24886`;
    this.flags = { '--api-addr': this.address };
  }

  /** Starts a swarm of one node, named `one`, and opens the login page. */
  async start(): Promise<this> {
    this.daemon = await MemberDaemon.start('one', `${this.#host}:24880`, undefined, this.flags);
    await this.daemon.init();
    this.browser = await Chromium.start();
    this.page = await this.browser.open(`https://${this.address}/`);
    return this;
  }

  readonly newToken = async (role: string, name: string): Promise<string> =>
    (await this.daemon.ask('POST', '/shoal/tokens', { Name: name, Role: role })).json.Token;

  /** Logs in with a new token, and logs out first if necessary. */
  readonly logIn = async (role: string, name = role): Promise<void> => {
    const logOut = this.page.getByRole('button', { name: 'Log out' });
    if (await logOut.isVisible()) await logOut.click();
    await submitToken(this.page, await this.newToken(role, name));
    await logOut.waitFor();
  };

  readonly inspect = async (path: string) => (await this.daemon.ask('GET', path)).json;

  readonly card = (name: string): Locator => this.page.getByRole('region', { name });

  /** Creates a service. Its image is `web:1`, unless `task` has a `ContainerSpec`. */
  readonly create = async (Name: string, task: object = {}, more: object = {}): Promise<void> => {
    const TaskTemplate = { ContainerSpec: { Image: 'web:1' }, ...task };
    const spec = { Name, TaskTemplate, ...more };
    const { status, json } = await this.daemon.ask('POST', '/services/create', spec);
    expect([status, json.message]).toEqual([201, undefined]);
  };

  /** Clicks a button, and then the button of the same name in its dialog. */
  readonly confirm = async (verb: string, within: Page | Locator = this.page): Promise<void> => {
    await within.getByRole('button', { name: verb }).click();
    await this.page.getByRole('dialog').getByRole('button', { name: verb }).click();
    await this.page.getByRole('dialog').waitFor({ state: 'detached' });
  };

  readonly expectAccessibleAndFitting = async (): Promise<void> => {
    for (const width of [360, 1280]) {
      await this.page.setViewportSize({ width, height: 800 });
      expect(await axeViolations(this.page)).toEqual([]);
      const overflowing = `[...document.querySelectorAll('html, .card')].filter((each) => each.scrollWidth > each.clientWidth).length`;
      expect(await this.page.evaluate(overflowing)).toBe(0);
    }
  };

  async [Symbol.asyncDispose](): Promise<void> {
    await this.browser?.[Symbol.asyncDispose]();
    // Leave the swarm, so that the proxy process exits.
    await this.daemon?.ask('POST', '/swarm/leave?force=1').catch(() => undefined);
    await this.daemon?.[Symbol.asyncDispose]();
  }
}
