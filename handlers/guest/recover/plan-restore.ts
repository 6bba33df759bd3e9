import { isOwnBackup } from '../../../src/core/backups/backup-owner.ts';
import { damagedBackupDangers, otherOwnerDangers } from '../../../src/core/backups/shortfalls.ts';
import { isIntactBackup } from '../../../src/core/backups/usable-backups.ts';
import { HOUR, MINUTE, toMs, toSeconds } from '../../../src/core/basics/time-units.ts';
import type { Fact } from '../../../src/core/chat/card.ts';
import type { Backup, Guest, ReplicationJob, Volume } from '../../../src/core/cluster/cluster.ts';
import type { PlanBody, PlanContext } from '../../../src/core/commands/command.ts';
import { throwRefusal, unlessFailed } from '../../../src/core/failure.ts';
import { contentsBesideBackup, keptContentsStep } from '../../../src/core/old-disks/contents.ts';
import { startStep } from '../../../src/core/operations/guest/power.ts';
import { restoreStep, withNotesOf } from '../../../src/core/operations/guest/restore.ts';
import { releaseNumberStep, setAsideOf, setAsideSteps } from '../../../src/core/operations/guest/set-aside.ts';
import {
  type ApiCall,
  type OffNode,
  type PlanDanger,
  type PlannedStep,
  RUN_MARKER,
} from '../../../src/core/plans/plan.ts';
import { guestLabel } from '../../../src/core/pve/guest-label.ts';
import { describeSkippedFiles } from '../../../src/core/pve/skipped-files.ts';
import { GUEST_NOUN } from '../../../src/core/pve/type-words.ts';
import type { SetAside } from '../../../src/core/store/set-aside.ts';
import { cardText, commandText } from '../../../src/core/text/card-text.ts';
import { formatAge, formatDayNear, formatIsoDateTime } from '../../../src/core/text/format.ts';
import { asBystander } from '../../../src/core/waiting/bystanders.ts';
import { guestTarget } from '../../cards/change-cards.ts';
import { tokenHasPrivilege } from '../../operations/token-rights.ts';
import { disksOnStorages, restoredDiskSetting } from '../restore/copy-parameters.ts';
import { describeMissingImages, findMissingImages } from '../restore/missing-images.ts';
import { newerBackupFacts } from '../restore/pick-backup.ts';
import { setupOfLostGuest } from './guest-config.ts';
import type { RecoverIntent, RecoveryRequest } from './intent.ts';
import type { GuestReplica } from './replicas.ts';
import { type Claim, placeRestore, readPossiblePlaces, unpackedSize } from './restore-place.ts';
import { describeTestOf, findLacks, type RestoreSource, readRestoreSource } from './restore-source.ts';
import { emptyDriveStep } from './start-obstacles.ts';

/**
 * A guest without a replica or shared disks comes back from its newest good backup, under its own number. Its config on
 * the failed node is set aside first, so that the node cannot boot it again, and the restore needs no force.
 */

type Context = PlanContext<RecoverIntent>;

export interface ChosenRestore extends RestoreSource {
  readonly place: Claim;
  readonly lacks: readonly string[];
  /** These CD drives are emptied, since the node lacks their images. */
  readonly drives: readonly Volume[];
  readonly risks: readonly PlanDanger[];
  readonly facts: readonly Fact[];
}

/** The label of the fact that gives the time and age of the backup. */
export const BACKUP_AGE = 'Backup';

/** Replicas could start at once. So their plan waits for a backup storage no longer than for the failed node. */
const STORAGE_WAIT_MS = 10_000;

/** A backup can be newer only than a replica that has not been updated for a while. */
const STALE_REPLICA = HOUR;

/** Says so if the guest has a backup that is newer than its replica. Nothing waits long for the answer. */
export async function newerBackupThanReplica(
  guest: Guest,
  { node, taken }: GuestReplica,
  context: Context,
): Promise<Fact[]> {
  if (context.previous || taken === undefined || toSeconds(context.clock.now()) - taken < STALE_REPLICA) return [];
  const listed = await unlessFailed(() => asBystander(() => context.reader.backups({ vmid: guest.vmid, node })));
  const newer = listed?.found.find((one) => one.at > taken && isOwnBackup(one) && isIntactBackup(one));
  if (!newer) return [];
  const value = `${describeBackupAge(newer, context)}. To take it instead, recover this guest with from:latest`;
  return [{ label: 'A backup is newer than the replica', value, stands: 'among-dangers' }];
}

/** Throws Failed with the reason if the guest has to stay where it is. */
export async function chooseRestore(
  guest: Guest,
  wanted: RecoveryRequest,
  candidates: readonly string[],
  context: Context,
): Promise<ChosenRestore> {
  const { joint, previous } = context;
  const noun = GUEST_NOUN[guest.type];
  if (context.isDenied?.(`${noun}.restore`, guest))
    throwRefusal('forbidden', { why: 'You may not restore it', next: 'ask somebody who may' });
  const ofReplicas = (await joint?.afterOthers<Claim>()) ?? [];
  const waitMs = ofReplicas.length > 0 ? STORAGE_WAIT_MS : undefined;
  const source = await readRestoreSource(guest, { from: wanted.from, waitMs }, candidates, context);
  const lacks = findLacks(source);
  assertWholeOrNamed(guest, lacks, context);
  if (!isOwnBackup(source.backup) && joint)
    throwRefusal('conflict', { why: 'Its backup may be that of another guest', next: adviceToName(guest) });
  const places = await readPossiblePlaces(guest, source, context);
  const { place, risks } = await placeRestore(guest.type, places, { approved: previous?.intent.to, ofReplicas }, joint);
  const missing = await findMissingImages(source.archived.setup, place.node, context.everything);
  const mayEmpty =
    missing.length > 0 && (await tokenHasPrivilege(context, 'VM.Config.CDROM', `/vms/${guest.vmid}`, guest.pool));
  const lacking = [...lacks, ...(mayEmpty ? [] : missing.map(({ volid }) => volid))];
  assertWholeOrNamed(guest, lacking, context);
  const facts = await newerBackupFacts(source.backup, place.node, wanted.from, context);
  return { ...source, place, lacks: lacking, drives: mayEmpty ? missing : [], risks, facts };
}

const adviceToName = ({ type, vmid }: Guest) =>
  cardText`to restore it all the same, recover it alone: ${commandText(`${GUEST_NOUN[type]} recover`, { vmid })}`;

function assertWholeOrNamed(guest: Guest, lacks: readonly string[], { joint }: Context): void {
  if (joint && lacks.length > 0)
    throwRefusal('conflict', { why: `Restored, it would lack ${lacks.join(', ')}`, next: adviceToName(guest) });
}

/** A network of 1 Gbit/s is taken for the limit. */
const BYTES_PER_SECOND = 125e6;
const SECONDS_BESIDE_UNPACKING = MINUTE / 2;

export interface RecoveryFrame {
  readonly jobs: readonly ReplicationJob[];
  /** These steps disable the jobs. */
  readonly pauses: readonly PlannedStep[];
  readonly whileOff: OffNode;
  readonly proven: Pick<RecoverIntent, 'proof' | 'seenAt'>;
}

export async function planRestore(
  listed: Guest,
  chosen: ChosenRestore,
  { jobs, pauses, proven, whileOff }: RecoveryFrame,
  context: Context,
): Promise<PlanBody<RecoverIntent>> {
  const { archived, backup, lacks, lost, place } = chosen;
  const { outage, previous, reader } = context;
  const guest = { ...listed, name: listed.name || (lost.config['hostname'] ?? lost.config['name'] ?? '') };
  const [from, to] = [guest.node, place.node];
  const until = previous?.intent.until ?? (await outage(from))?.aliveAt ?? whileOff.since;
  const older = previous ? previous.intent.older : chosen.older?.volid;
  const setup = setupOfLostGuest(lost);
  const age = describeBackupAge(backup, context);
  return {
    target: guestTarget(guest, { identity: setup.mac }),
    title: `Restore ${guestLabel(guest)} on ${to} instead of ${from}`,
    intent: {
      ...{ from, to, ...proven, copy: null, replication: jobs.map(({ id }) => id).sort(), lock: null },
      ...{ backup: backup.volid, at: backup.at, until, older },
      ...(lacks.length > 0 && { lacks }),
    },
    recovery: { source: 'backup', startOrder: setup.startup },
    expectedSeconds: Math.ceil(unpackedSize(backup, archived) / BYTES_PER_SECOND + SECONDS_BESIDE_UNPACKING),
    guards: [`restore:${to}`],
    observations: [
      { label: `Why ${from} is off`, value: proven.proof, stands: 'in-summary' },
      { label: `Disks on ${to}`, value: `backup of ${age}, ${await describeTestOf(backup, context)}` },
      { label: BACKUP_AGE, value: age },
      ...chosen.facts,
    ],
    risks: [...dangersOf(chosen, from), ...chosen.risks],
    steps: [...pauses, ...restoreSteps(guest, chosen, setAsideOf(reader.name, guest, lost, until), whileOff, context)],
    reserves: [`vmid/${reader.name}/${guest.vmid}`],
  };
}

function describeBackupAge({ at }: Pick<Backup, 'at'>, { clock, zone }: PlanContext): string {
  return `${formatDayNear(toMs(at), clock.now(), zone)}, ${formatAge(Math.max(0, toSeconds(clock.now()) - at))} ago`;
}

function dangersOf({ backup, drives, lacks, place }: ChosenRestore, from: string): readonly PlanDanger[] {
  const risks: PlanDanger[] = [
    { code: 'older-copy', says: `What was written or set after the backup is missing. Only ${from} has it.` },
    ...otherOwnerDangers(backup),
    ...damagedBackupDangers(backup),
  ];
  if (backup.skipped) risks.push({ code: 'damaged-backup', says: describeSkippedFiles(backup.skipped) });
  if (lacks.length > 0)
    risks.push({ code: 'not-in-backup', says: `The guest is not started, since it will lack ${lacks.join(', ')}.` });
  const images = describeMissingImages(drives, place.node);
  const says = `${images}, so the CD drive is emptied. A VM that boots from its CD fails without it.`;
  return drives.length > 0 ? [...risks, { code: 'may-not-boot', says }] : risks;
}

/** Only the swap undoes the restore. A destroy would take the guest's pool, permissions, jobs and firewall file along. */
function restoreSteps(
  guest: Guest,
  chosen: ChosenRestore,
  aside: SetAside,
  whileOff: OffNode,
  { asker, zone }: Context,
): readonly PlannedStep[] {
  const { archived, backup, drives, lacks, place } = chosen;
  const { node: from, type, vmid } = guest;
  const restored = { ...guest, node: place.node };
  const [hold, setAside] = setAsideSteps(aside, place.node);
  const ifAtHome = { home: { node: from, type, vmid }, elsewhere: place.node };
  const description = `Restored from its backup of ${formatIsoDateTime(toMs(backup.at), zone).slice(0, 16)} for ${asker.id} by Bascule\n${RUN_MARKER}`;
  // A guest that lacks something must not start at the next boot either.
  const parameters = { ...restoreParameters(type, chosen), ...(lacks.length > 0 && { onboot: 0 }) };
  const plain = restoreStep(restored, backup.volid, { ...parameters, description, start: 0 });
  const {
    undo: _destroy,
    byHand: _lines,
    ...restore
  } = archived.notes ? withNotesOf(backup.volid, place.node, plain) : plain;
  const goesWith = setAside.name;
  const { onboot, volumes } = setupOfLostGuest(chosen.lost);
  const lack = lacks.length > 0 && { lacks, hadOnboot: onboot };
  const contents = keptContentsStep(aside, { ...contentsBesideBackup(volumes, backup, archived), ...lack });
  return [
    {
      ...hold,
      undo: hold.undo?.map((undo) => ({ ...undo, ifAtHome })),
      stays: `The number of ${guestLabel(guest)} stays reserved for it.`,
    },
    { ...setAside, whileOff },
    { ...restore, probe: { kind: 'guest-restored', node: place.node, type, vmid, isRecovery: true }, goesWith },
    { ...contents, secures: true, goesWith },
    { ...releaseNumberStep(aside), secures: true },
    ...drives.map(({ key, volid }) => ({ ...emptyDriveStep(restored, key, volid), goesWith })),
    ...(lacks.length === 0 ? [{ ...startStep(restored), whileOff }] : []),
  ];
}

/** The guest keeps the name, network and protection that it has now. Its other settings are those of the backup. */
export function restoreParameters(
  type: Guest['type'],
  { archived, lost: { config }, place }: Pick<ChosenRestore, 'archived' | 'lost' | 'place'>,
): ApiCall['params'] {
  const params: Record<string, string | number> = {};
  // A card that was removed since must not come back connected. With its MAC address, a card that is sent keeps that.
  for (const { key, rest } of archived.cards) params[key] = `${rest},link_down=1`;
  for (const [key, value] of Object.entries(config))
    if (/^(net\d+|ipconfig\d+|hostname|name)$/.test(key)) params[key] = value;
  for (const key of ['onboot', 'protection'] as const)
    if (archived.setup[key] !== (config[key] === '1')) params[key] = config[key] ?? 0;
  const storageOf = (key: string) => place.disks.find((disk) => disk.key === key)?.storage.id ?? '';
  const disks = disksOnStorages(archived);
  const storage = storageOf(disks[0]?.key ?? '');
  if (type === 'qemu')
    return disks.every((disk) => disk.storage === storageOf(disk.key)) ? params : { ...params, storage };
  for (const disk of disks) params[disk.key] = restoredDiskSetting(disk, storageOf(disk.key));
  return { ...params, storage };
}
