import type { Fact } from '../../../../src/core/chat/card.ts';
import { keptOn } from '../../../../src/core/chat/sole-copies.ts';
import type { Guest } from '../../../../src/core/cluster/cluster.ts';
import type { PlanBody, PlanContext } from '../../../../src/core/commands/command.ts';
import { throwRefusal } from '../../../../src/core/failure.ts';
import { startStep } from '../../../../src/core/operations/guest/power.ts';
import type { PlanDanger, PlannedStep } from '../../../../src/core/plans/plan.ts';
import { guestLabel } from '../../../../src/core/pve/guest-label.ts';
import { guestTarget } from '../../../cards/change-cards.ts';
import { describeBackupAge } from '../plan-restore.ts';
import { placeRestore } from '../restore-place.ts';
import { takeoverStep } from '../zfs-copies/kept-standby.ts';
import { NO_NEWER_COPY, only, reportNewerCopy, UNEVEN_DISKS } from '../zfs-copies/newer-copy.ts';
import { isStandby, type SpareIntent, type StandbyIntent } from './intent.ts';
import { dangersOnSpare, firewallFacts, readSurroundings } from './protection.ts';
import { judgedAtHome, outageIntent, type SpareRequest } from './request.ts';
import type { SpareWay } from './way.ts';

/** A standby is only started. The check `sender-returns` has its requester confirm that its sender is stopped. */

/** The label of the fact that gives the time and age of its data. */
export const STANDBY_AGE = 'Standby';

type FromStandby = Extract<SpareWay, { from: 'standby' }>;

export async function planStandby(
  atHome: Guest,
  way: FromStandby,
  request: SpareRequest,
  context: PlanContext<SpareIntent>,
): Promise<PlanBody<StandbyIntent>> {
  const { everything, joint, previous } = context;
  const { backup, config, copies, copy, detail: guest, places } = way;
  const { name, node, type, vmid } = guest;
  assertCanStart(way, request);
  await placeRestore(type, places, { approved: node, ofReplicas: [] }, joint);

  const at = previous?.intent.at ?? copy.at;
  const newer = way.newer
    ? reportNewerCopy(
        guest,
        way.newer,
        { why: 'Root must clone that copy, and name the clone in the standby’s config.' },
        context,
      )
    : NO_NEWER_COPY;
  const ofOutage = outageIntent(atHome, request, copies, Math.max(...copy.disks.map((disk) => disk.copy.at)), context);
  const hasBackup = previous && isStandby(previous.intent) ? previous.intent.hasBackup : typeof backup === 'object';
  const intent = { guest: guestLabel(guest), name, node, type, vmid, at, hasBackup, ...ofOutage, ...newer.intent };
  const surroundings = await readSurroundings(node, everything);
  const source = { archived: config, ...(typeof backup === 'object' && { backup }) };
  const risks: PlanDanger[] = [
    {
      code: 'older-copy',
      says: `What was written after its last copy is missing. ${only(intent)}${atHome.node} has it.`,
      claims: [keptOn(atHome.node, { vmid, since: at })],
    },
    ...(copy.isUneven ? [{ code: 'uneven-copy', says: UNEVEN_DISKS } as const] : []),
    ...dangersOnSpare(guest, source, surroundings),
    ...newer.risks,
  ];
  return {
    refusal: `${guestLabel(guest)} was not recovered`,
    target: guestTarget(guest, { identity: guest.mac }),
    title: `Start ${guestLabel(guest)} on ${node} instead of ${atHome.node}`,
    intent,
    recovery: { source: 'standby', startOrder: guest.startup },
    guards: [`standby:${node}`],
    observations: [
      { label: STANDBY_AGE, value: describeBackupAge({ at }, context) },
      ...(backup === 'unread' ? [BACKUPS_UNREAD] : []),
      ...firewallFacts(source, surroundings),
      ...newer.facts,
    ],
    risks,
    steps: stepsToStart(way, intent, context),
    unchangedGuests: [judgedAtHome(atHome, request.lost.name, guest.protection)],
  };
}

const BACKUPS_UNREAD: Fact = {
  label: 'Its backups cannot be read',
  value: 'the standby is newer than all that the bot has seen.',
  stands: 'among-dangers',
};

function assertCanStart({ detail: { node }, refusal }: FromStandby, { target }: SpareRequest): void {
  if (refusal?.isNeedless) throwRefusal('conflict', { why: refusal.why, next: '', needless: true });
  if (refusal)
    throwRefusal('conflict', { why: refusal.why, next: `mend that for its standby on ${node}, then ask again` });
  if (target !== undefined && target.toLowerCase() !== node.toLowerCase())
    throwRefusal('conflict', {
      why: `Its standby on ${node} is newer than its backup`,
      next: 'leave target: out, or add from:latest',
    });
}

/** The start has no undo: a guest that has run has data which its host lacks. */
function stepsToStart(
  { copy, detail }: FromStandby,
  { lastSeenAt, lost }: StandbyIntent,
  { reader }: PlanContext,
): readonly PlannedStep[] {
  const { node, type, vmid } = detail;
  const volumes = detail.volumes
    .filter(({ key }) => copy.disks.some(({ disk }) => disk.key === key))
    .map(({ volid }) => volid);
  return [
    // The time of the outage makes the record differ from that of an earlier one, so that it is written again.
    takeoverStep(detail, { cluster: reader.name, vmid, volumes, lastSeenAt }),
    { ...startStep(detail), probe: { kind: 'guest-running', node, type, vmid, want: true, lostIn: lost } },
  ];
}
