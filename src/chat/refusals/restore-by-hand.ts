import type { CardText } from '../../core/chat/card.ts';
import type { Guest, VisibleCluster } from '../../core/cluster/cluster.ts';
import { findSelectedGuests, termsOfSelection } from '../../core/commands/guest-selection.ts';
import { unlessFailed } from '../../core/failure.ts';
import { setAsideLine } from '../../core/operations/guest/set-aside.ts';
import { notAMemberLine } from '../../core/pve/guest-config.ts';
import { cardText, commandText } from '../../core/text/card-text.ts';
import { numberGuests } from '../../core/text/say-once.ts';
import { mapWithLimit } from '../../core/waiting/slices.ts';

/** Without SSH the bot cannot set the configs of a failed node aside. Once root has, it can restore the guests. */

export interface RestoreByHand {
  readonly lines: readonly CardText[];
  readonly code: string;
  /** Other guests of the selection have a replica or shared disks, or no backup. */
  readonly isForAll: boolean;
}

/** Resolves undefined if no guest of the selection would come back from a backup, or that is unknown. */
export async function describeRestoreByHand(vmids: string, reader: VisibleCluster): Promise<RestoreByHand | undefined> {
  const found = await unlessFailed(async () => {
    const all = await findSelectedGuests(termsOfSelection(vmids), reader);
    const answers = await mapWithLimit(all, (guest) => needsRestore(guest, reader));
    return { all, guests: all.filter((_, index) => answers[index]) };
  });
  if (!found || found.guests.length === 0) return undefined;
  const { all, guests } = found;
  const nodes = [...new Set(guests.map(({ node }) => node))];
  const restore = commandText('restore', {
    vmid: guests.map(({ vmid }) => vmid).join(','),
    overwrite: 'yes',
    start: 'yes',
  });
  return {
    lines: [
      `Only a backup brings back ${numberGuests(guests)}. Go on only if you have seen that ${nodes.join(' and ')} is off.`,
      cardText`Next: type the line below as root on a node that is up. It sets the old configurations aside, and deletes nothing. Then: ${restore}`,
    ],
    code: [...nodes.map(notAMemberLine), setAsideLine(guests)].join(' &&\n'),
    isForAll: guests.length === all.length,
  };
}

async function needsRestore(guest: Guest, reader: VisibleCluster): Promise<boolean> {
  const [nodes, jobs, services] = await Promise.all([reader.nodes(), reader.replicationJobs(), reader.haServices()]);
  const up = nodes.filter(({ online }) => online).map(({ name }) => name);
  const [node] = up;
  const hasReplica = jobs.some((job) => job.guest === guest.vmid && !job.lastSeenWithReplacedDisks);
  if (node === undefined || up.includes(guest.node) || hasReplica) return false;
  if (services.some(({ sid }) => sid.endsWith(`:${guest.vmid}`))) return false;
  const shared = (await reader.storages(node)).filter((storage) => storage.shared).map(({ id }) => id);
  if ((await reader.disksOf({ ...guest, node }, shared)).length > 0) return false;
  const backups = await Promise.all(up.map((name) => reader.backups({ vmid: guest.vmid, node: name })));
  return backups.some(({ found }) => found.length > 0);
}
