import type { Clock } from '../../src/core/clock.ts';
import type { NodeProgramTransport, SshConnection } from '../../src/core/node-program/nodes.ts';
import { nodeReader } from './reader.ts';
import { nodeWriter } from './writer.ts';

/** Wraps the node account of one cluster in the reader and the writer that the rest of the bot uses. */
export function connectNodes(cluster: string, ssh: NodeProgramTransport, clock: Clock): SshConnection {
  return {
    cluster,
    reader: nodeReader(ssh, cluster, clock),
    writer: nodeWriter(ssh, cluster, clock),
    close: () => ssh.close(),
    onChangedKey: (listener) => ssh.onChangedKey?.(listener),
  };
}
