const bareLf = /\n(?<!\r\n)/;

/** Returns a message head with CRLF at the end of each line. A recipient may accept a bare LF there (RFC 9112, section 2.2). */
export function withCrlf(head: string): string {
  return bareLf.test(head) ? head.replaceAll(/\r?\n/g, '\r\n') : head;
}

/** True when a head has both kinds of line endings. A parser that knows only CRLF then sees other header lines than the proxy does. */
export function mixesLineEndings(head: string): boolean {
  return bareLf.test(head) && head.includes('\r\n');
}
