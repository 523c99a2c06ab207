import { mixName } from '../../../common/pure/random.ts';

/** The cookie that keeps a client on one task of a service. Its name differs by service, because services may share a host. */
export class StickyCookie {
  readonly #name: string;
  readonly #pattern: RegExp;

  constructor(serviceId: string) {
    this.#name = `shoal_${mixName(0, serviceId).toString(36)}`;
    this.#pattern = new RegExp(`^cookie:(?:[^\\n]*;)?[ \\t]*${this.#name}=([\\w-]+)`, 'im');
  }

  /** Returns the cookie's value from a request's header lines. */
  read(fields: string): string | undefined {
    return this.#pattern.exec(fields)?.[1];
  }

  /** Returns the header line that sets the cookie for the browser session. */
  line(value: string, isSecure: boolean): string {
    const secure = isSecure ? '; Secure' : '';
    return `Set-Cookie: ${this.#name}=${value}; Path=/; HttpOnly; SameSite=Lax${secure}\r\n`;
  }
}
