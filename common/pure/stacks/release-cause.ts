/**
 * Returns why a release failed, followed by what its rollback has kept. The stored cause has these notes
 * first, because the service's failure may quote a task's output, which must come last.
 */
export function causeAndNotes(
  failure: { readonly Service?: string; readonly Cause: string } | undefined,
): readonly string[] {
  if (failure === undefined) return [];
  const { Service = '', Cause } = failure;
  const failed = `${RegExp.escape(Service)} (failed|is not ready)`;
  const at = Cause.search(`(?<=^|; )([^;]* interrupted it; )?${failed}`);
  return at > 0 ? [Cause.slice(at), Cause.slice(0, at - '; '.length)] : [Cause];
}
