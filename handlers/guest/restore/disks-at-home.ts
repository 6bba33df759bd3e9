import type { ArchivedGuest } from '../../../src/core/backups/backups.ts';
import { toMs, toSeconds } from '../../../src/core/basics/time-units.ts';
import { keptOn } from '../../../src/core/chat/sole-copies.ts';
import type { Guest, GuestSetup } from '../../../src/core/cluster/cluster.ts';
import type { PlanBody, PlanContext } from '../../../src/core/commands/command.ts';
import { unlessFailed } from '../../../src/core/failure.ts';
import { readKeptContents } from '../../../src/core/old-disks/contents.ts';
import { checkKeptVolumes } from '../../../src/core/old-disks/find-kept.ts';
import { findKeptConfig, readKeptConfigsOn } from '../../../src/core/old-disks/read.ts';
import { reattachDiskStep } from '../../../src/core/operations/disk/reattach.ts';
import { storageOfVolume } from '../../../src/core/operations/lookups.ts';
import type { ApiCall, PlanDanger, PlannedStep } from '../../../src/core/plans/plan.ts';
import { parseGuestSetup } from '../../../src/core/pve/guest-config.ts';
import { taskSucceeded } from '../../../src/core/pve/upid.ts';
import { isAttachedDisk } from '../../../src/core/pve/volumes.ts';
import { type SetAside, setAsideKey } from '../../../src/core/store/set-aside.ts';
import { formatAge, formatDayNear } from '../../../src/core/text/format.ts';
import type { DetachedDisk, InPlaceIntent, KeptDisk } from './intent.ts';
import { lackingDisks } from './left-out.ts';
import { isKeyTaken } from './spared-disks.ts';

/**
 * A VM's disk with `backup=0` stays behind when the VM leaves for another cluster, and a backup from there does not even
 * name it. The kept config says how it was attached. Where nothing does, the VM stays off until somebody attaches it.
 */

type Restore = PlanBody<InPlaceIntent>;

/** `setting` is known from the kept config. */
type LeftDisk = { readonly volid: string; readonly setting?: KeptDisk };

/** `aside` is the record that holds the number, if there is one. */
export async function withDisksAtHome(
  plan: Restore,
  guest: Guest,
  aside: SetAside | undefined,
  context: PlanContext,
): Promise<Restore> {
  if (guest.type !== 'qemu') return plan;
  const { backup, node } = plan.intent;
  const vm = { ...guest, node };
  const home = { ...guest, node: aside?.node ?? node };
  const archived = await context.everything.backupGuest(node, backup);
  const { disks, onboot } = await readLeftDisks(home, aside, archived, context);
  const { attached, detached } = await sortByReach(disks, home, node, archived, context);
  if (attached.length + detached.length === 0) return plan;

  const { empty: _, missingDisk: __, ...rest } = plan.intent;
  const { empty, ...systemDisk } = lackingDisks(
    archived,
    attached.map(({ key }) => key),
  );
  const staysOff = detached.length > 0;
  // Root's line for a spare switches the start at boot off, since the VM lacks the disk there.
  const bootsAgain = !staysOff && rest.start && onboot && !archived.setup.onboot;
  const bootsNoMore = staysOff && archived.setup.onboot;
  const steps = plan.steps.flatMap((step) => {
    if (step.probe.kind !== 'guest-restored') return staysOff && step.name === 'start' ? [] : step;
    const restore = bootsAgain || bootsNoMore ? withOnboot(step, !staysOff) : step;
    return [restore, ...attached.map((disk) => reattachDiskStep(vm, disk, true))];
  });
  const age = describeAge(aside?.until ?? (await findLastShutdown(home, context)), context);
  const ages = attached.map(({ key }) => ({ label: `Data on ${key}`, value: age, stands: 'in-summary' }) as const);
  return {
    ...plan,
    intent: {
      ...rest,
      ...systemDisk,
      ...(empty.length > 0 && { empty }),
      ...(attached.length > 0 && { keptDisks: attached }),
      ...(staysOff && { start: false, detached }),
      ...(bootsNoMore && { bootsNoMore }),
    },
    steps,
    observations: [...(plan.observations ?? []), ...ages],
    notes: [...(plan.notes ?? []), ...(bootsAgain ? ['It starts at boot again, as it did before it left.'] : [])],
    risks: [...(plan.risks ?? []), ...detached.map((disk) => detachedDanger(disk, vm, age))],
  };
}

const leftOutDisks = ({ volumes }: GuestSetup) =>
  volumes.filter((volume) => volume.notBackedUp && volume.storage !== undefined && isAttachedDisk(volume));

async function readLeftDisks(
  home: Guest,
  aside: SetAside | undefined,
  archived: ArchivedGuest,
  { everything, kept, nodes }: PlanContext,
): Promise<{ readonly disks: readonly LeftDisk[]; readonly onboot?: boolean }> {
  const listed = aside?.volumes ?? (await unlessFailed(() => everything.disksOf(home))) ?? [];
  if (listed.length === 0) return { disks: [] };
  const configs = await readKeptConfigsOn(home, { reader: everything, kept, nodes });
  // Without a record, the config may be that of another guest with this number.
  const isOwn = ({ mac }: GuestSetup) => mac !== undefined && mac === archived.mac;
  const file =
    configs &&
    (aside ? findKeptConfig(aside, configs) : configs.kept?.find((one) => isOwn(parseGuestSetup(one.config))));
  if (file) {
    const setup = parseGuestSetup(file.config);
    const disks = leftOutDisks(setup).map(({ key, volid }) => ({
      volid,
      setting: { key, line: file.config[key] ?? volid },
    }));
    return { disks, onboot: setup.onboot };
  }
  const recorded = aside && (await readKeptContents(kept)).get(setAsideKey(aside));
  if (recorded) return { disks: recorded.unsaved.map((volid) => ({ volid })) };
  const setups = [archived.setup, ...(await readSetupsAtLeaving(home, everything))].filter(isOwn);
  const volids = new Set(setups.flatMap(leftOutDisks).map(({ volid }) => volid));
  return { disks: [...volids].map((volid) => ({ volid })) };
}

/** Only a backup that was made on this node names the disk. Its task tells it from those of the other cluster. */
async function readSetupsAtLeaving(home: Guest, reader: PlanContext['everything']): Promise<readonly GuestSetup[]> {
  const [listing, lastTask] = await Promise.all([
    unlessFailed(() => reader.backups(home)),
    unlessFailed(async () => (await reader.tasks(home.node, { since: 0, vmid: home.vmid })).tasks),
  ]);
  const leftAt = Math.max(0, ...(lastTask ?? []).map(({ start, end = start }) => end));
  const newestFirst = listing?.found.toSorted((a, b) => b.at - a.at) ?? [];
  const backup = newestFirst.find(({ at }) => at <= leftAt) ?? newestFirst.at(-1);
  const archived = backup && (await unlessFailed(() => reader.backupGuest(home.node, backup.volid)));
  return archived ? [archived.setup] : [];
}

/** A disk that no longer exists is in neither list. */
async function sortByReach(
  disks: readonly LeftDisk[],
  home: Guest,
  node: string,
  archived: ArchivedGuest,
  { everything }: PlanContext,
) {
  const attached: KeptDisk[] = [];
  const detached: DetachedDisk[] = [];
  for (const { volid, setting } of disks) {
    const isShared = (await everything.storages(node)).some(
      ({ id, shared }) => shared && id === storageOfVolume(volid),
    );
    const place = isShared ? { ...home, node } : home;
    const found = await unlessFailed(() => checkKeptVolumes(place, [volid], everything));
    if (found?.volids.length === 0) continue;
    if (!found || place.node !== node) detached.push({ volid, outOfReachOn: place.node });
    else if (setting && !isKeyTaken(archived, setting.key)) attached.push(setting);
    else detached.push({ volid });
  }
  return { attached, detached };
}

function withOnboot(restore: PlannedStep, isOn: boolean): PlannedStep {
  const call = restore.call as ApiCall;
  return { ...restore, call: { ...call, params: { ...call.params, onboot: Number(isOn) } } };
}

/** When a guest of that number last went down on that node, unless it was started again. */
export async function findLastShutdown(
  { node, vmid }: Pick<Guest, 'node' | 'vmid'>,
  { everything }: PlanContext,
): Promise<number | undefined> {
  const list = await unlessFailed(() => everything.tasks(node, { since: 0, vmid }));
  const last = list?.tasks
    .filter(({ type, exit = '' }) => /^(qm|vz)(start|shutdown|stop)$/.test(type) && taskSucceeded(exit))
    .toSorted((a, b) => b.start - a.start)[0];
  return last?.type.endsWith('start') ? undefined : last?.end;
}

function describeAge(until: number | undefined, { clock, zone }: PlanContext): string {
  if (until === undefined) return 'as the VM left it here, at an unknown time';
  const age = formatAge(Math.max(0, toSeconds(clock.now()) - until));
  return `as the VM left it here at ${formatDayNear(toMs(until), clock.now(), zone)}, ${age} ago`;
}

function detachedDanger({ volid, outOfReachOn }: DetachedDisk, { node, vmid }: Guest, age: string): PlanDanger {
  let way = 'The result has the button that attaches it.';
  if (outOfReachOn === node) way = `Its storage does not answer on ${node}. To get it back, ask again once it does.`;
  else if (outOfReachOn) way = `It lies on ${outOfReachOn}. To get it back, ask again with node:${outOfReachOn}.`;
  const says = `The VM stays off, since it lacks ${volid}, which no backup holds. That data is ${age}. ${way}`;
  return { code: 'not-in-backup', says, claims: [keptOn(outOfReachOn ?? node, { vmid, disk: volid, isWhole: true })] };
}
