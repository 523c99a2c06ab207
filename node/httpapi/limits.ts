// The limits that several files of this folder use.

/** Size of a JSON request body. */
export const maxApiBodyBytes = 4_194_304;
/** Rows of a list response that are encoded without yielding. */
export const maxApiListSliceRows = 200;
/** Timeout of an engine request whose result is optional for the API's response. */
export const apiEngineMs = 5000;
/** How often `/_ping` asks the engine for its API versions, and the timeout of that request. */
export const apiEngineProbeMs = 5000;
export const apiEnginePingMs = 1000;
