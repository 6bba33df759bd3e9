import { toMs } from '../../../src/core/basics/time-units.ts';
import { keptOn } from '../../../src/core/chat/sole-copies.ts';
import type { Guest } from '../../../src/core/cluster/cluster.ts';
import type { PlanBody, PlanContext } from '../../../src/core/commands/command.ts';
import { throwRefusal } from '../../../src/core/failure.ts';
import { contentsBesideGuest, keptContentsStep, readKeptContents } from '../../../src/core/old-disks/contents.ts';
import { findKeptDisks, type KeptDisks } from '../../../src/core/old-disks/find-kept.ts';
import { findKeptConfig } from '../../../src/core/old-disks/read.ts';
import { startStep } from '../../../src/core/operations/guest/power.ts';
import {
  releaseNumberStep,
  setAsideOf,
  setAsideRecord,
  setAsideSteps,
  swapBackCall,
} from '../../../src/core/operations/guest/set-aside.ts';
import { nodeProgramStep } from '../../../src/core/operations/node-verb.ts';
import { recordStep } from '../../../src/core/operations/record.ts';
import type { OffNode, PlanDanger } from '../../../src/core/plans/plan.ts';
import { guestLabel } from '../../../src/core/pve/guest-label.ts';
import { GUEST_NOUN } from '../../../src/core/pve/type-words.ts';
import { isSameVolume } from '../../../src/core/pve/volume-use.ts';
import { isAttachedDisk } from '../../../src/core/pve/volumes.ts';
import { readSetAside, type SetAside, setAsideKey } from '../../../src/core/store/set-aside.ts';
import { formatDayNear } from '../../../src/core/text/format.ts';
import { guestTarget } from '../../cards/change-cards.ts';
import { setupOfLostGuest } from './guest-config.ts';
import type { RecoverIntent, RecoveryFrame } from './intent.ts';
import { readLostConfig } from './restore-source.ts';
import { copiesIntent, only } from './zfs-copies/newer-copy.ts';

/** In a second outage, the disks that the first one has left on another node may be newer than the backup. */

/** Lists what other nodes keep of the guest, the newest first. The disks of a node that is off are unchecked. */
export async function readKeptElsewhere(
  guest: Guest,
  context: Pick<PlanContext, 'everything' | 'kept' | 'reader'>,
  which: 'seen' | 'also-unchecked' = 'seen',
): Promise<readonly KeptDisks[]> {
  const records = await readSetAside(context.kept, context.reader.name);
  const own = records.filter(
    ({ vmid, type, node }) => vmid === guest.vmid && type === guest.type && node !== guest.node,
  );
  const found = await findKeptDisks(own, context.everything);
  return found.filter(({ volids, isUnchecked }) => volids.length > 0 && (!isUnchecked || which === 'also-unchecked'));
}

export function newerKeptDangers(
  guest: Guest,
  kept: readonly KeptDisks[],
  backupAt: number,
  needsSighting: boolean,
  { clock, zone }: Pick<PlanContext, 'clock' | 'zone'>,
): readonly PlanDanger[] {
  const newer = kept.find(({ aside }) => aside.until > backupAt)?.aside;
  if (!newer) return [];
  const until = formatDayNear(toMs(newer.until), clock.now(), zone);
  const says = `${newer.node} keeps disks of it from an earlier outage, with its data until ${until}. They are newer than this backup.`;
  const claims = [keptOn(newer.node, { vmid: guest.vmid, since: backupAt, until: newer.until })];
  const options = { vmid: String(guest.vmid), target: newer.node, ...(needsSighting && { seen: '' }) };
  const offer = {
    label: `Kept disks of ${guest.vmid}${needsSighting ? '…' : ''}`,
    command: `${GUEST_NOUN[guest.type]} recover`,
    options,
  };
  return [{ code: 'newer-copy', says, claims, offers: [offer] }];
}

/** The guest's node is off. Its config there is set aside, and the kept one takes its place. */
export async function planFromKeptDisks(
  guest: Guest,
  { aside, volids }: KeptDisks,
  { jobs, pauses, proven, whileOff }: RecoveryFrame & { readonly whileOff: OffNode },
  context: PlanContext<RecoverIntent>,
): Promise<PlanBody<RecoverIntent>> {
  const { clock, nodes, outage, previous, reader, zone } = context;
  const { node: from, type, vmid } = guest;
  const to = aside.node;
  const [lost, there] = await Promise.all([
    readLostConfig(guest, [to], context),
    nodes.lostGuest(to, { vmid, type, from: to, aside: true }),
  ]);
  const file = findKeptConfig(aside, there);
  const next = 'to restore its backup instead, add from:latest';
  if (!file)
    return throwRefusal('conflict', { why: `${to} has its old disks, but no longer their configuration`, next });
  const setup = setupOfLostGuest(lost);
  const old = setupOfLostGuest(file);
  const recorded = old.volumes.filter((disk) => isAttachedDisk(disk) && aside.volumes.includes(disk.volid));
  if (!recorded.every((disk) => volids.some((volid) => isSameVolume(volid, disk.volid))))
    throwRefusal('conflict', { why: `${to} no longer has all of its old disks`, next });
  if (old.mac !== setup.mac && aside.name !== guest.name)
    throwRefusal('conflict', { why: `The disks on ${to} are those of an earlier guest with this number`, next });

  const until = previous?.intent.until ?? (await outage(from))?.aliveAt ?? whileOff.since;
  const present = setAsideOf(reader.name, guest, lost, until);
  const ofKept = (await readKeptContents(context.kept)).get(setAsideKey(aside));
  const time = formatDayNear(toMs(aside.until), clock.now(), zone);
  const copied = copiesIntent(guest, aside.until, context);
  return {
    target: guestTarget(guest, { identity: setup.mac }),
    title: `Start ${guestLabel(guest)} on ${to} instead of ${from}`,
    intent: {
      from,
      to,
      ...proven,
      copy: aside.until,
      until,
      replication: jobs.map(({ id }) => id).sort(),
      lock: null,
      ...copied,
    },
    guards: [`kept:${to}`],
    observations: [
      { label: `Why ${from} is off`, value: proven.proof, stands: 'in-summary' },
      { label: `Disks on ${to}`, value: `kept from an earlier outage, with its data until ${time}` },
    ],
    risks: [
      {
        code: 'older-copy',
        says: `What it has written since ${time} is missing. ${only(copied)}${from} has it.`,
        claims: [keptOn(from, { vmid, since: aside.until })],
      },
    ],
    steps: [
      ...pauses,
      ...swapSteps(present, { ...aside, digest: file.digest }, aside, whileOff),
      keptContentsStep(present, contentsBesideGuest(setup.volumes, old.volumes, aside.until, ofKept)),
      { ...startStep({ ...guest, node: to }), whileOff },
    ],
  };
}

function swapSteps(present: SetAside, keptFile: SetAside, record: SetAside, whileOff: OffNode) {
  const to = record.node;
  const label = guestLabel(present);
  const [hold, setAside] = setAsideSteps(present, to);
  const says = `Giving ${label} its kept configuration on ${to}`;
  return [
    hold,
    { ...setAside, whileOff },
    { ...nodeProgramStep(swapBackCall(keptFile, to), { name: 'swap', says }), goesWith: setAside.name },
    releaseNumberStep(present),
    recordStep(setAsideRecord(record, null), record, {
      name: 'forget',
      says: `Noting that ${label} uses its kept disks`,
    }),
  ];
}
