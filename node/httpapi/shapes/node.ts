import type { NodeDescription } from '../../../proto/gen/objects.ts';
import { newNodeSpec, type NodeSpec } from '../../../proto/gen/specs.ts';
import type * as Docker from '../../../proto/http/docker-objects.ts';
import type { JsonFields } from '../../../common/pure/text/json-fields.ts';
import { writeMeta } from '../../../proto/http/meta.ts';
import { omit, textRecord } from '../../../proto/http/omit.ts';
import type { SparseFields } from '../../../proto/http/sparse.ts';
import type { NodeView } from '../../../proto/ports/cluster-api.ts';
import { availabilityNames, nodeStateNames, roleNames, enumName } from './enum-names.ts';
import { writeGenericResources } from './generic-resources.ts';

/** A node as the cluster knows it. */
export type ShownNode = Omit<NodeView, 'lifecycle'>;

/** Formats a node as the Docker API's Node. */
export function writeNode(node: ShownNode): SparseFields<Docker.Node> {
  const { description } = node.status;
  return {
    ...writeMeta(node.meta),
    Spec: {
      Name: omit.text(node.spec.name),
      Labels: textRecord(node.spec.labels),
      Role: enumName(roleNames, node.spec.role),
      Availability: enumName(availabilityNames, node.spec.availability),
    },
    Description: description === undefined ? {} : writeDescription(description),
    Status: {
      State: enumName(nodeStateNames, node.status.state),
      Message: omit.text(node.status.message),
      Addr: omit.text(node.status.address),
    },
    ManagerStatus:
      node.manager === undefined
        ? undefined
        : {
            Leader: omit.no(node.manager.leader),
            Reachability: node.manager.reachable ? 'reachable' : 'unreachable',
            Addr: omit.text(node.manager.address),
          },
  };
}

function writeDescription(description: NodeDescription): SparseFields<Docker.Node['Description']> {
  return {
    Hostname: omit.text(description.hostname),
    Platform: {
      Architecture: omit.text(description.platform?.architecture ?? ''),
      OS: omit.text(description.platform?.os ?? ''),
    },
    Resources: {
      NanoCPUs: omit.zero(description.nanoCpus),
      MemoryBytes: omit.zero(description.memoryBytes),
      GenericResources: writeGenericResources(description.genericResources),
    },
    Engine: {
      EngineVersion: omit.text(description.engineVersion),
      Labels: omit.emptyMap(description.engineLabels),
      Plugins: omit.empty(
        description.plugins.map(({ type, name }) => ({ Type: type, Name: name })),
      ),
    },
    TLSInfo: writeTlsInfo(description),
  };
}

interface TlsFacts {
  readonly trustRootPem: string;
  readonly issuerSubject: Uint8Array;
  readonly issuerPublicKey: Uint8Array;
}

/**
 * Formats `TLSInfo`. Clients compare it to see whether a node's certificate is from the cluster's
 * current root CA.
 */
export function writeTlsInfo(tls: TlsFacts): SparseFields<Docker.TlsInfo> {
  return {
    TrustRoot: omit.text(tls.trustRootPem),
    CertIssuerSubject: omit.text(tls.issuerSubject.toBase64()),
    CertIssuerPublicKey: omit.text(tls.issuerPublicKey.toBase64()),
  };
}

/** Reads a NodeSpec, in which role and availability must be given. @throws ShoalError `invalidArgument {field}` */
export function readNodeSpec(spec: JsonFields): NodeSpec {
  return newNodeSpec({
    name: spec.text('Name'),
    labels: spec.textMap('Labels'),
    role: spec.choiceInAnyCase('Role', 'Role', roleNames, undefined),
    availability: spec.choiceInAnyCase(
      'Availability',
      'Availability',
      availabilityNames,
      undefined,
    ),
  });
}
