export function unsavedAdvice(volume: string, why: string): string {
  return `the copy of ${volume} may LACK all writes since Redis or Valkey last saved, by default up to an hour earlier, because ${why}`;
}
