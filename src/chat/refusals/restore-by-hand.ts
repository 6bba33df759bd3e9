import { nextStep } from '../../core/alerts/advice.ts';
import { newestUsableBackup } from '../../core/backups/usable-backups.ts';
import type { CardText } from '../../core/chat/card.ts';
import type { Guest, VisibleCluster } from '../../core/cluster/cluster.ts';
import { findSelectedGuests, termsOfSelection } from '../../core/commands/guest-selection.ts';
import { unlessFailed } from '../../core/failure.ts';
import { setAsideLine } from '../../core/operations/guest/set-aside.ts';
import { notAMemberLine } from '../../core/pve/guest-config.ts';
import { GUEST_NOUN } from '../../core/pve/type-words.ts';
import { diskLabel } from '../../core/recovery/needs-root.ts';
import { cardText, commandText } from '../../core/text/card-text.ts';
import { numberGuests } from '../../core/text/say-once.ts';
import { mapWithLimit } from '../../core/waiting/slices.ts';

/** Setting the configs of a failed node aside needs the node account. Once root has done it, the bot can restore. */

export interface RestoreByHand {
  readonly lines: readonly CardText[];
  readonly code: string;
  /** Other guests of the selection have a replica or shared disks, or no backup that holds all their disks. */
  readonly isForAll: boolean;
}

interface ToRestore {
  readonly guest: Guest;
  /** The disks whose data its backup does not hold. It is undefined if the backup cannot be opened. */
  readonly lacks: readonly string[] | undefined;
}

const isWhole = ({ lacks }: ToRestore): boolean => lacks?.length === 0;

/** Resolves undefined if no guest of the selection would come back from a backup, or that is unknown. */
export async function describeRestoreByHand(vmids: string, reader: VisibleCluster): Promise<RestoreByHand | undefined> {
  const found = await unlessFailed(async () => {
    const all = await findSelectedGuests(termsOfSelection(vmids), reader);
    const answers = await mapWithLimit(all, (guest) => readToRestore(guest, reader));
    return { all, restores: answers.flatMap((answer) => answer ?? []) };
  });
  if (!found || found.restores.length === 0) return undefined;
  const { all, restores } = found;
  // A guest that would start without one of its disks is better off waiting, so it never comes along with the others.
  const starts = restores.some(isWhole);
  const guests = restores.filter((one) => isWhole(one) === starts).map(({ guest }) => guest);
  const nodes = [...new Set(guests.map(({ node }) => node))];
  const restore = commandText('restore', {
    vmid: guests.map(({ vmid }) => vmid).join(','),
    overwrite: 'yes',
    ...(starts && { start: 'yes' }),
  });
  const says = cardText`type the line below as root on a node that is up, and then ${restore}`;
  return {
    lines: [
      `Only a backup brings back ${numberGuests(guests)}. Go on only if you have seen that ${nodes.join(' and ')} is off.`,
      nextStep({ id: 'by-hand', says, needs: [] }),
      cardText`The line sets the old configurations aside, and deletes nothing.`,
      ...restores.filter((one) => !isWhole(one)).map((one) => describeLack(one, starts)),
    ],
    code: [...nodes.map(notAMemberLine), setAsideLine(guests)].join(' &&\n'),
    isForAll: guests.length === all.length,
  };
}

function describeLack({ guest, lacks }: ToRestore, isLeftOut: boolean): CardText {
  const { name, node, type, vmid } = guest;
  const lack = lacks ? `its backup lacks ${lacks.join(', ')}` : 'it is unknown whether its backup holds all its disks';
  if (isLeftOut) return `Left out: ${vmid} ${name}: ${lack}.`;
  const keepOff = commandText(`${GUEST_NOUN[type]} set`, { vmid, onboot: 'no' });
  return cardText`${vmid} ${name}: ${lack}. Wait for ${node} if you can. If you restore it, keep it off: ${keepOff}`;
}

async function readToRestore(guest: Guest, reader: VisibleCluster): Promise<ToRestore | undefined> {
  const [nodes, jobs, services] = await Promise.all([reader.nodes(), reader.replicationJobs(), reader.haServices()]);
  const up = nodes.filter(({ online }) => online).map(({ name }) => name);
  const [node] = up;
  const hasReplica = jobs.some((job) => job.guest === guest.vmid && !job.lastSeenWithReplacedDisks);
  if (node === undefined || up.includes(guest.node) || hasReplica) return undefined;
  if (services.some(({ sid }) => sid.endsWith(`:${guest.vmid}`))) return undefined;
  const shared = (await reader.storages(node)).filter((storage) => storage.shared).map(({ id }) => id);
  if ((await reader.disksOf({ ...guest, node }, shared)).length > 0) return undefined;
  const backups = await Promise.all(up.map((name) => reader.backups({ vmid: guest.vmid, node: name })));
  const found = backups.flatMap((listing) => listing.found);
  if (found.length === 0) return undefined;
  const newest = newestUsableBackup(found);
  const from = up.find((_, index) => backups[index]!.found.some((backup) => backup === newest));
  const archived = newest && from ? await unlessFailed(() => reader.backupGuest(from, newest.volid)) : undefined;
  return { guest, lacks: archived?.disks.filter(({ storage, held }) => storage !== undefined && !held).map(diskLabel) };
}
