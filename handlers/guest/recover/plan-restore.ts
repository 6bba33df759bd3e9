import { isOwnBackup } from '../../../src/core/backups/backup-owner.ts';
import { damagedBackupDangers, otherOwnerDangers } from '../../../src/core/backups/shortfalls.ts';
import { isIntactBackup } from '../../../src/core/backups/usable-backups.ts';
import { HOUR, MINUTE, toMs, toSeconds } from '../../../src/core/basics/time-units.ts';
import type { Fact } from '../../../src/core/chat/card.ts';
import type { Backup, Guest, ReplicationJob, Volume } from '../../../src/core/cluster/cluster.ts';
import { withOverrides } from '../../../src/core/cluster/reader-overrides.ts';
import type { PlanBody, PlanContext } from '../../../src/core/commands/command.ts';
import { Failed, throwRefusal, unlessFailed } from '../../../src/core/failure.ts';
import type { LostGuest } from '../../../src/core/node-program/nodes.ts';
import { setAsideOf } from '../../../src/core/operations/guest/set-aside.ts';
import type { OffNode, PlanDanger, PlannedStep } from '../../../src/core/plans/plan.ts';
import { guestLabel } from '../../../src/core/pve/guest-label.ts';
import { describeSkippedFiles } from '../../../src/core/pve/skipped-files.ts';
import { GUEST_NOUN } from '../../../src/core/pve/type-words.ts';
import type { Comeback } from '../../../src/core/recovery/judge-comeback.ts';
import type { SetAside } from '../../../src/core/store/set-aside.ts';
import { asCode, cardText } from '../../../src/core/text/card-text.ts';
import { formatAge, formatDayNear } from '../../../src/core/text/format.ts';
import { asBystander } from '../../../src/core/waiting/bystanders.ts';
import { guestTarget } from '../../cards/change-cards.ts';
import { tokenHasPrivilege } from '../../operations/token-rights.ts';
import { describeMissingImages, findMissingImages } from '../restore/missing-images.ts';
import { newerBackupFacts } from '../restore/pick-backup.ts';
import { findTagObstacle } from '../tag-rights.ts';
import { linesToRestore } from './by-hand.ts';
import { adviceToName, askJudge, assertRestorable } from './comeback.ts';
import { setupOfLostGuest } from './guest-config.ts';
import type { RecoverIntent, RecoveryRequest } from './intent.ts';
import { newerKeptDangers, readKeptElsewhere } from './newer-kept-disks.ts';
import { planAroundOldDrive } from './old-drive.ts';
import type { GuestReplica } from './replicas.ts';
import { type Claim, placeRestore, readPossiblePlaces, unpackedSize } from './restore-place.ts';
import { describeTestOf, type RestoreSource, readLostConfig, readRestoreSource } from './restore-source.ts';
import { recoveryRestoreSteps } from './restore-steps.ts';
import { findTiesToOldNode } from './start-obstacles.ts';

/** A guest without a replica or shared disks comes back from its newest good backup, under its own number. */

type Context = PlanContext<RecoverIntent>;

export interface ChosenRestore extends RestoreSource {
  readonly place: Claim;
  readonly lacks: readonly string[];
  /** These CD drives are emptied, since the node lacks their images. */
  readonly drives: readonly Volume[];
  /** The keys of its shared disks, which are attached again. */
  readonly reattached: readonly string[];
  /** Its present tags, if the backup has others and Proxmox lets the bot set them. */
  readonly tags: readonly string[] | undefined;
  readonly oldDriveRemoval: PlannedStep | undefined;
  /** Why only root can restore it. */
  readonly whyRoot: string | undefined;
  /** Root would restore what `lacks` names. */
  readonly isWholeForRoot: boolean;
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

export interface RestorePlaces {
  /** These nodes are up, and have the node program. */
  readonly candidates: readonly string[];
  /** The guest's own node is up, and has lost these storages, or only its disks on them. */
  readonly failedStorages?: readonly string[];
  readonly lostPool?: RecoverIntent['lostPool'];
}

/** Throws Failed with the reason if the guest has to stay where it is. */
export async function chooseRestore(
  guest: Guest,
  wanted: RecoveryRequest,
  where: RestorePlaces,
  context: Context,
): Promise<ChosenRestore> {
  const { joint, previous } = context;
  if (context.isDenied?.(`${GUEST_NOUN[guest.type]}.restore`, guest))
    throwRefusal('forbidden', { why: 'You may not restore it', next: 'ask somebody who may' });
  const ofReplicas = (await joint?.afterOthers<Claim>()) ?? [];
  const waitMs = ofReplicas.length > 0 ? STORAGE_WAIT_MS : undefined;
  const { source, comeback } = await readJudgedSource(guest, { from: wanted.from, waitMs }, where.candidates, context);
  const needs = needsOfRestore(comeback, joint === undefined);

  const places = await readPlacesWithoutDrives(guest, source, where, context);
  const { place, risks } = await placeRestore(guest.type, places, { approved: previous?.intent.to, ofReplicas }, joint);
  const missing = await findMissingImages(source.archived.setup, place.node, context.everything);
  const mayEmpty =
    missing.length > 0 && (await tokenHasPrivilege(context, 'VM.Config.CDROM', `/vms/${guest.vmid}`, guest.pool));
  const lacks = [...needs.lacks, ...(mayEmpty ? [] : missing.map(({ volid }) => volid))];
  if (joint && lacks.length > 0 && !needs.whyRoot)
    throwRefusal('conflict', { why: `Restored, it would lack ${lacks.join(', ')}`, next: adviceToName(guest) });
  const [facts, ofTags, kept] = await Promise.all([
    newerBackupFacts(source.backup, place.node, wanted.from, context),
    choosePresentTags(guest, source, context),
    readKeptElsewhere(guest, context),
  ]);
  return {
    ...{ ...source, ...needs, place, lacks, drives: mayEmpty ? missing : [], tags: ofTags.tags },
    oldDriveRemoval: places.find(({ node }) => node === place.node)?.removal,
    risks: [...risks, ...newerKeptDangers(guest, kept, source.backup.at, !where.failedStorages, context)],
    facts: [...facts, ...ofTags.facts],
  };
}

/** The judge may know why no backup can be read, or that none would help. */
async function readJudgedSource(
  guest: Guest,
  wanted: Parameters<typeof readRestoreSource>[1],
  nodes: readonly string[],
  context: Context,
) {
  const judge = async (lost: LostGuest, source?: RestoreSource) => {
    const isChosen = wanted.from !== undefined && source !== undefined;
    const comeback = await askJudge(guest, { lost, source, nodes, isChosen }, context);
    assertRestorable(guest, comeback, { isNamedAlone: !context.joint, isFromTyped: wanted.from !== undefined });
    return comeback;
  };
  const source = await readRestoreSource(guest, wanted, nodes, context).catch(async (error: unknown) => {
    if (error instanceof Failed) await judge(await readLostConfig(guest, nodes, context));
    throw error;
  });
  return { source, comeback: await judge(source.lost, source) };
}

export function needsOfRestore(
  comeback: Comeback,
  isNamedAlone: boolean,
): Pick<ChosenRestore, 'lacks' | 'reattached' | 'whyRoot' | 'isWholeForRoot'> {
  const nothing = { lacks: [], reattached: [], whyRoot: undefined, isWholeForRoot: false };
  if (comeback.way === 'approval') return { ...nothing, reattached: comeback.reattached };
  if (comeback.way === 'root') {
    if (comeback.droppable && isNamedAlone) return { ...nothing, lacks: comeback.droppable, isWholeForRoot: true };
    return { ...nothing, whyRoot: comeback.why, reattached: comeback.reattached };
  }
  if ('lacks' in comeback)
    return { ...nothing, lacks: comeback.lacks, reattached: comeback.reattached, whyRoot: comeback.whyRoot };
  throw new Error(`A backup was read, but the way back is ${comeback.way}`);
}

/** A new and empty pool takes its guests back. Beside a failed one, other nodes come first, unless the guest needs its own. */
async function readPlacesWithoutDrives(guest: Guest, source: RestoreSource, where: RestorePlaces, context: Context) {
  const { failedStorages = [], lostPool } = where;
  // Proxmox reports a failed storage as active for five more minutes, and a failed thin pool for ever.
  const everything = withOverrides(context.everything, {
    storages: async (node, needed) => {
      const storages = await context.everything.storages(node, needed);
      if (node !== guest.node) return storages;
      return storages.map((one) => (failedStorages.includes(one.id) ? { ...one, active: false } : one));
    },
  });
  const { devices = [], snippets = [] } = setupOfLostGuest(source.lost);
  const isTiedToNode = devices.length + snippets.length > 0;
  const rankOfOwnNode = lostPool === undefined ? 0 : { empty: -1, failed: isTiedToNode ? -1 : 1 }[lostPool];
  const places = await readPossiblePlaces(guest, source, { ...context, everything });
  const withDrives = places.map(async (place) => {
    const { removal, obstacle } = await planAroundOldDrive(guest, place, source, context);
    const drawbacks = place.drawbacks.toSpliced(1, 0, place.node === guest.node ? rankOfOwnNode : 0);
    return { ...place, drawbacks, removal, obstacle: place.obstacle ?? obstacle };
  });
  return Promise.all(withDrives);
}

/** Policies and backup jobs go by tags, so the guest gets back those that it had at the failure. */
async function choosePresentTags({ tags }: Guest, { archived }: RestoreSource, context: Context) {
  const changed = [...new Set(tags).symmetricDifference(new Set(archived.tags))];
  const obstacle = await findTagObstacle(changed, undefined, context);
  if (!obstacle) return { tags: changed.length > 0 ? tags : undefined, facts: [] };
  const value = `${obstacle.why}. Before the outage it had: ${tags.join(', ') || 'none'}`;
  const fact: Fact = { label: 'It gets the tags of its backup', value, stands: 'among-dangers', isInResult: true };
  return { tags: undefined, facts: [fact] };
}

/** A network of 1 Gbit/s is taken for the limit. */
const BYTES_PER_SECOND = 125e6;
const SECONDS_BESIDE_UNPACKING = MINUTE / 2;

export interface RecoveryFrame {
  readonly jobs: readonly ReplicationJob[];
  /** These steps come first. They disable the jobs, and take the guest from HA. */
  readonly pauses: readonly PlannedStep[];
  /** It is undefined if no node is off. */
  readonly whileOff?: OffNode;
  readonly proven: Pick<RecoverIntent, 'proof' | 'seenAt'>;
  /** It is there if the node that has the guest's config is up. */
  readonly runningNode?: RunningNode;
}

interface RunningNode {
  /** The config is kept under this node. */
  readonly home: string;
  readonly lostPool: RecoverIntent['lostPool'];
  readonly isManaged: boolean;
  readonly staysIgnored: boolean;
  readonly beforeStart: readonly PlannedStep[] | undefined;
}

export async function planRestore(
  listed: Guest,
  chosen: ChosenRestore,
  frame: RecoveryFrame,
  context: Context,
): Promise<PlanBody<RecoverIntent>> {
  const { jobs, pauses, proven, whileOff, runningNode } = frame;
  const { archived, backup, lacks, lost, place } = chosen;
  const { previous, reader } = context;
  // After a failed restore, Proxmox lists the name of its blank guest for five minutes.
  const guest = { ...listed, name: lost.config['hostname'] ?? lost.config['name'] ?? listed.name };
  if (chosen.whyRoot) refuseForRoot(guest, chosen.whyRoot, chosen, frame);
  const [from, to] = [runningNode?.home ?? guest.node, place.node];
  const until = previous?.intent.until ?? (await readEndOfOldDisks(whileOff, context));
  const older = previous ? previous.intent.older : chosen.older?.volid;
  const setup = setupOfLostGuest(lost);
  const age = describeBackupAge(backup, context);
  const { lostPool, staysIgnored, beforeStart } = runningNode ?? {};
  const aside = recordOfOldDisks(setAsideOf(reader.name, { ...guest, node: from }, lost, until), chosen);
  const obstacles = to === from ? undefined : await findTiesToOldNode(guest, to, lost, context);
  const stepsFrame = {
    aside,
    setAsideOn: runningNode ? guest.node : to,
    whileOff,
    beforeStart,
    mayNotStart: !!obstacles,
  };
  return {
    target: guestTarget(guest, { identity: setup.mac }),
    title: `Restore ${guestLabel(guest)} on ${to}${to === from ? '' : ` instead of ${from}`}`,
    intent: {
      ...{ from, to, ...proven, copy: null, replication: jobs.map(({ id }) => id).sort(), lock: null },
      ...{ backup: backup.volid, at: backup.at, until, older },
      ...(lacks.length > 0 && { lacks }),
      ...(lostPool && { lostPool }),
      ...(obstacles && { obstacles }),
      ...(guest.node !== from && { movedTo: guest.node }),
      ...(staysIgnored && { ignoredInHa: true }),
    },
    recovery: { source: 'backup', startOrder: setup.startup },
    expectedSeconds: Math.ceil(unpackedSize(backup, archived) / BYTES_PER_SECOND + SECONDS_BESIDE_UNPACKING),
    guards: [`restore:${to}`],
    observations: [
      { label: lostPool ? 'Why' : `Why ${from} is off`, value: proven.proof, stands: 'in-summary' },
      { label: `Disks on ${to}`, value: `backup of ${age}, ${await describeTestOf(backup, context)}` },
      { label: BACKUP_AGE, value: age },
      ...chosen.facts,
      ...wholeForRootFacts(guest, chosen, frame),
    ],
    risks: [...dangersOf(chosen, from, lostPool), ...haDangers(staysIgnored, from), ...chosen.risks],
    steps: [...pauses, ...recoveryRestoreSteps(guest, chosen, stepsFrame, context)],
    reserves: [`vmid/${reader.name}/${guest.vmid}`],
  };
}

/** Nobody knows when a pool has failed, so its disks count as written until now. */
async function readEndOfOldDisks(off: OffNode | undefined, { clock, outage }: Context): Promise<number> {
  if (!off) return Math.floor(toSeconds(clock.now()));
  return (await outage(off.node))?.aliveAt ?? off.since;
}

/** A shared disk that is attached again stays the guest's own. */
function recordOfOldDisks(aside: SetAside, { lost, reattached }: ChosenRestore): SetAside {
  const inUse = setupOfLostGuest(lost).volumes.filter(({ key }) => reattached.includes(key));
  return { ...aside, volumes: aside.volumes.filter((volid) => !inUse.some((disk) => disk.volid === volid)) };
}

function rootLinesOf(guest: Guest, chosen: ChosenRestore, { jobs, runningNode, whileOff }: RecoveryFrame): string {
  const { backup, isWholeForRoot, lacks, lost, place, reattached } = chosen;
  return linesToRestore({
    ...{ vmid: guest.vmid, type: guest.type, from: runningNode?.home ?? guest.node, to: place.node },
    jobs: jobs.filter(({ disabled }) => !disabled).map(({ id }) => id),
    backup: { volid: backup.volid },
    storage: place.disks[0]?.storage.id ?? '',
    isNodeUp: whileOff === undefined,
    configOn: guest.node,
    isManaged: runningNode?.isManaged,
    staysOff: lacks.length > 0 && !isWholeForRoot,
    reattached: reattached.map((key) => ({ key, line: lost.config[key] ?? '' })),
  }).join(' && ');
}

/** By now somebody has said that the node is off, so the lines are safe to hand out. */
function refuseForRoot(guest: Guest, why: string, chosen: ChosenRestore, frame: RecoveryFrame): never {
  const { lacks, place } = chosen;
  const lines = rootLinesOf(guest, chosen, frame);
  const how = `as root on ${place.node}: `;
  return throwRefusal('conflict', {
    why: lacks.length > 0 ? `${why}. It will lack ${lacks.join(', ')}, and is not started` : why,
    next: cardText`${how}${asCode(lines)}`,
    rootLines: `${how}${lines}`,
    reason: 'judged',
  });
}

function wholeForRootFacts(guest: Guest, chosen: ChosenRestore, frame: RecoveryFrame): readonly Fact[] {
  if (!chosen.isWholeForRoot) return [];
  const label = `To restore it whole and start it instead, as root on ${chosen.place.node}`;
  return [{ label, value: rootLinesOf(guest, chosen, frame), stands: 'in-summary' }];
}

function haDangers(staysIgnored: boolean | undefined, from: string): readonly PlanDanger[] {
  const says = `HA ignores the guest until its old disks on ${from} are deleted, since it would start it from those. Its rules are kept.`;
  return staysIgnored ? [{ code: 'ha-ignores', says }] : [];
}

function describeBackupAge({ at }: Pick<Backup, 'at'>, { clock, zone }: PlanContext): string {
  return `${formatDayNear(toMs(at), clock.now(), zone)}, ${formatAge(Math.max(0, toSeconds(clock.now()) - at))} ago`;
}

function dangersOf(
  { backup, drives, lacks, place }: ChosenRestore,
  from: string,
  lostPool: RecoverIntent['lostPool'],
): readonly PlanDanger[] {
  const where = { failed: ` Only the failed pool of ${from} may have it.`, empty: '', none: ` Only ${from} has it.` };
  const risks: PlanDanger[] = [
    {
      code: 'older-copy',
      says: `What was written or set after the backup is missing, also in its firewall rules.${where[lostPool ?? 'none']}`,
    },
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
