interface Kind {
  /** Matches the error texts that engines and registries use for this kind of failure. */
  readonly marks: RegExp;
  readonly words: string;
}

/**
 * Known causes of a failed pull, in matching order: registry responses come before network errors.
 */
const kinds: readonly Kind[] = [
  {
    marks: /no space left on device|disk quota exceeded/i,
    words: 'the disk of this node is full',
  },
  {
    marks: /verification failed for digest|does not match.*digest|unexpected commit digest/i,
    words: 'the downloaded content does not match its digest',
  },
  {
    marks: /no matching manifest for|no match for platform|cannot be used on this platform/i,
    words: 'the image was not built for the platform of this node',
  },
  {
    marks: /toomanyrequests|too many requests|pull rate limit/i,
    words: 'the registry is rate-limiting pulls',
  },
  {
    marks: /no basic auth credentials|unauthorized|authentication required|401 unauthorized/i,
    words: 'the registry requires valid credentials',
  },
  {
    marks: /access denied|resource is denied|\bdenied: |registry: denied|\bforbidden\b|HTTP 403\b/i,
    words: 'no such repository, or no access to it',
  },
  {
    marks: /manifest unknown|name unknown|\bnot found\b/i,
    words: 'the registry has no such image',
  },
  {
    marks: /x509:|tls:|server gave HTTP response to HTTPS client/i,
    words: 'no trusted TLS connection to the registry',
  },
  {
    marks: /no such host|\blookup\b.*(?:on |: )|name resolution/i,
    words: 'cannot resolve the host name of the registry',
  },
  {
    marks: /connection refused/i,
    words: 'the registry refuses connections',
  },
  {
    marks: /no route to host|network is unreachable|host is down/i,
    words: 'no network route to the registry',
  },
  {
    marks: /timeout|timed out|deadline exceeded|request canceled/i,
    words: 'the registry does not answer',
  },
  {
    marks: /connection reset|broken pipe|\bEOF\b/i,
    words: 'the connection to the registry broke',
  },
  {
    marks:
      /received unexpected HTTP status: 5\d\d|50\d (?:internal|bad|gateway)|service unavailable|\bunavailable: /i,
    words: 'the registry returned a server error',
  },
];

/**
 * Builds the error message of a failed pull: a plain cause, followed by the original text of the
 * engine or registry.
 *
 * Swarm mode reports only `No such image: ...`, whatever the cause. An unrecognised text is
 * appended unchanged.
 */
export function pullFailure(image: string, text: string): string {
  const kind = kinds.find(({ marks }) => marks.test(text));
  const reason = kind === undefined ? text : `${kind.words}: ${text}`;
  return `No such image: ${image}: ${reason}`;
}
