import { DAY, HOUR, toMs, toSeconds } from '../../core/basics/time-units.ts';
import type { ClusterReader, Guest } from '../../core/cluster/cluster.ts';
import { unlessFailed } from '../../core/failure.ts';
import { haSid } from '../../core/ha/ha.ts';
import { KEPT_CONTENTS_RECORDS, type KeptContents } from '../../core/old-disks/contents.ts';
import { type ChangeByRoot, findUnrecordedConfigs } from '../../core/old-disks/kept-by-root.ts';
import { amendContentsOfReturned, type JudgedKeptDisks, type OldDiskSources } from '../../core/old-disks/read.ts';
import { canonicalJson, type Json } from '../../core/plans/plan.ts';
import { taskSucceeded } from '../../core/pve/upid.ts';
import { type RecentlySetAside, SET_ASIDE_RECORDS, type SetAside, setAsideKey } from '../../core/store/set-aside.ts';
import { memoryOf } from '../all-detectors/detector-list.ts';
import type { DetectorMemory } from '../all-detectors/index.ts';
import { stoppedGuestsDetector } from '../conditions/stopped-guests.ts';
import { haDetector } from '../detectors/ha/index.ts';
import type { PollerParts } from './poller-types.ts';

/** What happens to kept disks outside any run goes into their records here, so that every card reads it from there. */

/** It stands where a record names the run that wrote it. */
const WRITER = 'monitoring';

/** After a start of the bot, older restores are not looked at again. */
const LONGEST_SEARCH = 7 * DAY;

type Parts = Pick<PollerParts, 'store' | 'clock'>;

const write = ({ store, clock }: Parts, shelf: string, aside: SetAside, value: Json) =>
  store.writeRecord({ shelf, key: setAsideKey(aside), value, run: WRITER, at: clock.now() }, []);

export interface RestoreByRoot extends ChangeByRoot {
  readonly upid: string;
}

/** Lists the guests whose latest work was a restore by root, which has worked. */
export function findRestoresByRoot({ parts, world }: DetectorMemory, now: number): readonly RestoreByRoot[] {
  const { last = {} } = memoryOf(parts, stoppedGuestsDetector);
  const restores: RestoreByRoot[] = [];
  for (const [id, { work }] of Object.entries(last)) {
    if (!work?.type.endsWith('restore') || work.who !== 'root@pam') continue;
    if (!taskSucceeded(work.status ?? '') || now - work.start > LONGEST_SEARCH) continue;
    const { vmid, type, name = '', lock } = world.guests[Number(id)] ?? {};
    if (vmid === undefined || type === undefined || lock) continue;
    const lostWith = findOutageOf(vmid, parts);
    restores.push({ upid: work.upid, guest: { vmid, type, name: lostWith?.name ?? name }, at: work.start, lostWith });
  }
  return restores;
}

function findOutageOf(vmid: number, parts: DetectorMemory['parts']) {
  for (const [node, { open, alive }] of Object.entries(memoryOf(parts, haDetector).nodes)) {
    const guest = open?.guests.find((one) => one.vmid === vmid);
    if (open && guest) return { node, aliveAt: alive ?? open.startedAt, name: guest.name };
  }
  return undefined;
}

/** Resolves whether the kept configs could be read. */
export async function recordConfigsKeptByRoot(
  change: ChangeByRoot,
  records: readonly SetAside[],
  sources: OldDiskSources,
  parts: Parts,
): Promise<boolean> {
  const missing = await findUnrecordedConfigs(change, records, sources);
  for (const aside of missing ?? []) {
    // An earlier config may have had the same digest.
    await write(parts, KEPT_CONTENTS_RECORDS, aside, null);
    await write(parts, SET_ASIDE_RECORDS, aside, aside);
  }
  return missing !== undefined;
}

/** Stores what was worked out from a kept config, since the backup that tells it will be pruned. Ends what is over. */
export async function updateKeptContents(
  found: readonly JudgedKeptDisks[],
  sources: OldDiskSources,
  parts: Parts,
): Promise<readonly JudgedKeptDisks[]> {
  const updated: JudgedKeptDisks[] = [];
  for (const one of found) {
    const contents = withGoneOn(one, await findNewContents(one, sources));
    if (contents) await write(parts, KEPT_CONTENTS_RECORDS, one.aside, contents);
    updated.push(contents ? { ...one, contents } : one);
  }
  return updated;
}

/** Proxmox forgets the task that shows it. Contents that were only worked out, and are not worth storing, stay unstored. */
function withGoneOn({ contents, goneOn, isRecorded }: JudgedKeptDisks, changed: KeptContents | undefined) {
  const stored = changed ?? (isRecorded ? contents : undefined);
  return stored && goneOn === 'yes' && !stored.hasGoneOn ? { ...stored, hasGoneOn: true } : changed;
}

async function findNewContents(
  { aside, contents, guest, isRecorded }: JudgedKeptDisks,
  { reader }: OldDiskSources,
): Promise<KeptContents | undefined> {
  if (!contents || aside.isNumberHeld) return undefined;
  if (!isRecorded) {
    if (contents.since === undefined) return undefined;
    // Root's lines for a guest under HA make it ignore the guest too.
    return guest && (await isIgnoredByHa(guest, reader)) ? { ...contents, isIgnoredByHa: true } : contents;
  }
  if (contents.isIgnoredByHa && guest && (await isIgnoredByHa(guest, reader)) === false) {
    const { isIgnoredByHa: _, ...managedAgain } = contents;
    return managedAgain;
  }
  if (!contents.lacks || guest?.status !== 'running') return undefined;
  // The list may be that of the failed node, and a stopped VM runs for its backup.
  const detail = await unlessFailed(() => reader.guestDetail(guest));
  if (detail?.status !== 'running' || detail.lock) return undefined;
  const { lacks: _, ...withoutLack } = contents;
  return withoutLack;
}

async function isIgnoredByHa(guest: Guest, reader: ClusterReader): Promise<boolean | undefined> {
  const services = await unlessFailed(() => reader.haServices());
  return services?.some(({ sid, requested }) => sid === haSid(guest) && requested === 'ignored');
}

/** A name that a present disk has got would count as kept again if HA moved the guest away from that disk. */
export async function forgetNamesInUse(found: readonly JudgedKeptDisks[], { store }: Parts): Promise<void> {
  for (const { aside, inUse } of found) {
    if (!inUse || aside.isNumberHeld) continue;
    const entry = await store.keptRecord(SET_ASIDE_RECORDS, setAsideKey(aside));
    // A run may have changed the record meanwhile.
    if (!entry || canonicalJson(entry.value) !== canonicalJson(aside)) continue;
    const volumes = aside.volumes.filter((volid) => !inUse.includes(volid));
    await store.writeRecord({ ...entry, value: { ...aside, volumes } }, []);
  }
}

/** Root has put these guests back on their kept disks, and may have kept the others in turn. */
export function findSwapsByRoot(found: readonly JudgedKeptDisks[], { clock }: Parts): readonly ChangeByRoot[] {
  const isUsedAgain = ({ aside, guest, inUse }: JudgedKeptDisks) =>
    inUse !== undefined && !aside.isNumberHeld && guest?.node === aside.node;
  return found.filter(isUsedAgain).map(({ aside }) => ({ guest: aside, at: toSeconds(clock.now()) }));
}

/** The record is written while its guest is still there, and the run that has written it needs no longer than this. */
const SET_ASIDE_WITHIN_MS = toMs(HOUR);

/** A guest is away until its disks are gone, or somebody has brought it back in Proxmox. */
export async function releaseNumbersOfAway(
  away: readonly RecentlySetAside[],
  found: readonly JudgedKeptDisks[],
  sources: OldDiskSources,
  parts: Parts,
): Promise<void> {
  const { clock, store } = parts;
  const writtenAt = new Map(away.map((record) => [setAsideKey(record), record.writtenAt]));
  for (const { aside, guest, inUse, volids } of found) {
    const since = writtenAt.get(setAsideKey(aside));
    if (since === undefined || guest?.lock) continue;
    const isOver = guest || inUse ? clock.now() - since > SET_ASIDE_WITHIN_MS : volids.length === 0;
    if (!isOver) continue;
    const entry = await store.keptRecord(SET_ASIDE_RECORDS, setAsideKey(aside));
    // A run may have changed the record meanwhile.
    if (entry?.at !== since) continue;
    if (guest && volids.length > 0) {
      const restored = await unlessFailed(() => sources.reader.guestDetail(guest));
      if (!restored) continue;
      const contents = await amendContentsOfReturned(aside, restored.volumes, sources);
      if (contents) await write(parts, KEPT_CONTENTS_RECORDS, aside, contents);
    }
    await store.writeRecord({ ...entry, value: { ...aside, isNumberHeld: false } }, []);
  }
}
