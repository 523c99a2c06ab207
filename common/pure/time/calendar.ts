/** When a cron job runs. */
export interface Schedule {
  /** Five fields, or a nickname such as `@daily`. */
  readonly pattern: string;
  /** An IANA name such as `Europe/Berlin`. */
  readonly timeZone: string;
}

export type NextTime =
  | { readonly kind: 'at'; readonly atMs: number }
  | { readonly kind: 'never' }
  | { readonly kind: 'badPattern'; readonly reason: string }
  | { readonly kind: 'badTimeZone' };

/** Port for calendar arithmetic, which needs the time zone database. Its results depend on no clock. */
export interface Calendar {
  /**
   * The first time after `afterMs` that matches the schedule. A time of day that the start of summer
   * time skips matches at the change. One that the end of summer time repeats matches only the first
   * time, unless the pattern matches every hour.
   */
  next(schedule: Schedule, afterMs: number): NextTime;

  /** The IANA name under which `next` reads `timeZone`; undefined if it knows none. */
  zoneName(timeZone: string): string | undefined;
}
