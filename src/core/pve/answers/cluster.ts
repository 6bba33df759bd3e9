import { z } from 'zod';
import { flag, maybe, name, num, orElse, text } from './fields.ts';

/** `/cluster/status` has a row for each node, and one of the type `cluster` unless the host stands alone. */
export const ClusterStatusRow = z.object({
  type: name,
  name: maybe(name),
  quorate: maybe(flag),
  online: maybe(flag),
  /** The node that answers marks its own row. */
  local: orElse(flag, false),
  ip: maybe(text),
  nodeid: maybe(num),
  /** The cluster's row has the version of corosync.conf. */
  version: maybe(num),
});
export type ClusterStatusRow = z.output<typeof ClusterStatusRow>;

/** `/cluster/config/nodes` lists the nodes as corosync.conf has them. All values arrive as text. */
export const CorosyncNodeRow = z
  .object({ node: maybe(name), name: maybe(name), quorum_votes: maybe(num), ring0_addr: maybe(text) })
  .transform((row) => ({ name: row.name ?? row.node, votes: row.quorum_votes, address: row.ring0_addr }));
export type CorosyncNodeRow = z.output<typeof CorosyncNodeRow>;

/** `/cluster/config/qdevice` uses corosync's own keys, some with blanks. It is empty where the service does not run. */
export const QdeviceStatus = z.object({ State: maybe(text), Algorithm: maybe(text), 'QNetd host': maybe(text) });
export type QdeviceStatus = z.output<typeof QdeviceStatus>;
