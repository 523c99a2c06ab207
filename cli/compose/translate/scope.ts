import type { JsonRecord } from '../../../common/pure/text/json.ts';
import type { ReleaseVolumes } from '../../../proto/http/release-request.ts';
import type { ComposeModel, ComposeMount, ComposeService, Labels } from '../model.ts';
import type { Place } from './findings.ts';

/** What the translation reads besides the model. */
export interface ProjectFacts {
  /** Returns a file's content, or why it cannot be read. */
  readonly readFile: (path: string) => Uint8Array | { readonly error: string };
  readonly variable: (name: string) => string | undefined;
  /** Returns what becomes of a bind mount of the project's own files, or undefined for a path of the host. */
  readonly projectMount: (service: string, mount: ComposeMount) => ProjectMount | undefined;
}

/** A bind mount of a file or directory of the project, as the cluster provides it. */
export interface ProjectMount {
  /** A mount of the Docker API. */
  readonly mount?: JsonRecord;
  /** Container labels. The values of several mounts are joined with commas. */
  readonly labels?: Labels;
  /** True if the mount ties the service to a node. */
  readonly hasHome: boolean;
  /** False if tasks may overlap although they write to it. The default is `hasHome`. */
  readonly hasData?: boolean;
  /** The volume, if it is a writable copy in which the service may keep data. */
  readonly dataCopy?: string | undefined;
  /** Set if the project's files are those of a database. */
  readonly database?: ReleaseVolumes['Databases'][number] | undefined;
}

/** One service while it is translated. */
export interface ServiceScope {
  readonly model: ComposeModel;
  readonly facts: ProjectFacts;
  readonly name: string;
  readonly service: ComposeService;
  readonly place: Place;
  /** The service labels that the translation adds. The user's labels win over them. */
  readonly labels: Map<string, string>;
  readonly containerLabels: Map<string, string>;
  /** The ports on which the project's routes ask this service for forward auth. */
  readonly askedPorts: readonly number[];
}
