import { toMs, toSeconds } from '../../src/core/basics/time-units.ts';
import type { ChangeOf } from '../../src/core/changes/change.ts';
import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import { isAmongGuests } from '../../src/core/node-program/node-allowances.ts';
import type { Sighting } from '../../src/core/node-program/nodes.ts';
import { allowsVm } from '../../src/core/node-program/vm-allowance.ts';
import type { PlanDanger } from '../../src/core/plans/plan.ts';
import type { Grant } from '../../src/core/store/kept-records.ts';
import { readSetAside } from '../../src/core/store/set-aside.ts';
import { answerOf, attempt } from '../cluster/reading/attempt.ts';
import { oldestReplicationTime } from '../guest/recover/replicas.ts';
import { vmidOfBackup } from '../guest/used-vmids.ts';
import { isGrantActive } from '../ssh/github/key-changes.ts';
import { type GrantPeriod, isForGuest, readGrantHistory } from '../ssh/grants/history.ts';
import { privilegedRootDangers } from './changes/privileged.ts';

type DiskChange = ChangeOf<'rollback' | 'create' | 'replace' | 'recover' | 'other'>;

/** Accounts and keys are files of a guest, so they go back in time with its disks. The bot's records do not. */
export const oldAccessCheck = defineCheck({
  name: 'old-access',
  kinds: ['rollback', 'create', 'replace', 'recover', 'other'],
  concerns(change) {
    if (change.kind === 'other') return change.backTo !== undefined;
    return change.kind !== 'create' || (change.backup ?? change.original) !== undefined;
  },
  async inspect(changes, context) {
    const history = await readGrantHistory(context.kept);
    const stays = ({ vmid }: DiskChange) =>
      !context.changes.some((other) => other.kind === 'destroy' && other.vmid === vmid);
    const risks = await Promise.all(changes.filter(stays).map((change) => findDangers(change, history, context)));
    if (risks.flat().length === 0) return {};
    const copy = changes.find((change) => change.kind === 'create');
    const note =
      'Once the guest runs, the bot closes ended access again, and reports what else differs where alerts go.';
    return { risks: risks.flat(), notes: [(copy && (await whyNotChecked(copy, context))) ?? note] };
  },
});

/** A copy has another number than its original, which the node may not allow. */
async function whyNotChecked({ node, type, vmid }: ChangeOf<'create'>, { nodes }: CheckContext) {
  const program = answerOf(await attempt(() => nodes.hello(node)));
  if (program && (type === 'qemu' ? allowsVm(program, vmid) : isAmongGuests(program.vmids, vmid))) return undefined;
  const why = program ? `does not allow SSH access in ${vmid}` : 'cannot be asked over SSH';
  return `The bot cannot check or remove these keys, since ${node} ${why}. Remove them by hand.`;
}

async function findDangers(
  change: DiskChange,
  history: readonly GrantPeriod[],
  context: CheckContext,
): Promise<readonly PlanDanger[]> {
  const { vmid } = change;
  const isMade = change.kind === 'create' || change.kind === 'replace';
  const sourceVmid = isMade ? (change.original ?? vmidOfBackup(change.backup ?? '')) : vmid;
  const related = history.filter(({ grant }) => grant.vmid === vmid || grant.vmid === sourceVmid);
  if (related.length === 0) return [];
  const source = await readSource(change, context);
  if (!source) return [];

  const isHere = (grant: Grant) => grant.cluster === context.reader.name;
  const isActive = (grant: Grant) => isGrantActive(grant, context.clock.now());
  const sightings = await context.nodes.sightings?.all();
  const isFor = (grant: Grant, mac: string | undefined) => {
    if (mac === undefined) return isHere(grant);
    if (grant.identity === mac) return true;
    // The marks that were last seen under a number say nothing of a backup with another MAC address than its guest has now.
    if (context.configured(grant.vmid)?.mac !== mac) return false;
    const place = { cluster: context.reader.name, vmid: grant.vmid, mac };
    return isForGuest(grant, place, sightings?.get(grant.vmid)?.users ?? []);
  };
  // A backup may be that of another cluster, or of an earlier guest with that number.
  const ofSource = related
    .filter(({ grant }) => grant.vmid === sourceVmid && isFor(grant, source.mac))
    .filter(({ grant }) => isActive(grant) || outlivesItsKeys(grant, sightings?.get(grant.vmid)));
  const mac = context.configured(vmid)?.mac ?? source.mac;
  const present = related
    .filter(({ untilMs }) => untilMs === Number.POSITIVE_INFINITY)
    .map(({ grant }) => grant)
    .filter((grant) => isActive(grant) && isHere(grant) && grant.vmid === vmid && isFor(grant, mac));

  // Proxmox gives whole seconds. Without a time, the disks may be of any moment.
  const earliestMs = source.at ? toMs(source.at) : 0;
  const latestMs = source.at ? toMs(source.at + 1) : Number.POSITIVE_INFINITY;
  const perhapsOnDisk = ofSource.filter(({ fromMs, untilMs }) => fromMs < latestMs && untilMs > earliestMs);
  const surelyOnDisk = perhapsOnDisk.filter(({ fromMs }) => fromMs <= earliestMs);
  const returning = perhapsOnDisk
    .map(({ grant }) => grant)
    .filter((old) => !present.some((grant) => covers(grant, old)));
  const lost = present.filter((grant) => !surelyOnDisk.some((old) => covers(old.grant, grant)));

  const isCopy = change.kind === 'create' && sourceVmid !== vmid;
  const comesBack = isCopy
    ? 'SSH keys come along, although nobody granted them here'
    : 'SSH access that was removed can come back';
  // After a restore the backup decides whether the guest is privileged, which the check `privileged-root` reads.
  const guest = isMade ? undefined : context.guest(vmid);
  const asRoot = guest && returning.some(({ sudo }) => sudo) ? await privilegedRootDangers(guest, context) : [];
  return [
    ...(await dangerFor(returning, { code: 'access-returns', vmid, says: comesBack }, context)),
    ...asRoot,
    ...(await dangerFor(
      lost,
      { code: 'access-lost', vmid, says: 'SSH access that was granted later can be lost' },
      context,
    )),
  ];
}

/** sshd refuses the granted keys after their end, wherever they come from. Sudo, a password and added keys have none. */
function outlivesItsKeys(grant: Grant, seen: Sighting | undefined): boolean {
  if (grant.sudo) return true;
  if (!seen) return false;
  const user = seen.users.find(({ name }) => name === grant.user);
  // Nobody knows any more what a deleted account held.
  if (!user) return true;
  return !user.locked || user.keys.some(({ ours }) => !ours);
}

function covers(grant: Grant, other: Grant): boolean {
  if (grant.person !== other.person || grant.user !== other.user || (other.sudo && !grant.sudo)) return false;
  const lastsAsLong = grant.until === undefined || (other.until !== undefined && other.until <= grant.until);
  return lastsAsLong && other.fingerprints.every((fingerprint) => grant.fingerprints.includes(fingerprint));
}

async function dangerFor(
  grants: readonly Grant[],
  danger: PlanDanger,
  { findPerson }: CheckContext,
): Promise<readonly PlanDanger[]> {
  if (grants.length === 0) return [];
  const people = [...new Set(grants.map(({ person }) => person))].sort();
  const names = people.map(async (id) => {
    const name = (await findPerson(id))?.name ?? id;
    return grants.some(({ person, sudo }) => person === id && sudo) ? `${name} (sudo)` : name;
  });
  return [{ ...danger, says: `${danger.says}: ${(await Promise.all(names)).join(', ')}.`, items: people }];
}

/** The guest that the disks come from, and their time in epoch seconds, as far as each is known. */
interface DiskSource {
  readonly mac?: string | undefined;
  readonly at?: number | undefined;
}

/** The result is undefined for a recovery without replicas: disks on shared storage stay as they are. */
async function readSource(change: DiskChange, context: CheckContext): Promise<DiskSource | undefined> {
  const { everything, nodes } = context;
  if (change.kind === 'recover') {
    const zfs = answerOf(await attempt(() => nodes.zfsSnapshots(change.target, change.vmid)));
    if (!zfs) return {};
    const at = oldestReplicationTime(zfs.snapshots);
    return at === undefined ? undefined : { at };
  }
  if (change.kind === 'other') {
    const records = await readSetAside(context.kept, context.reader.name);
    const there = records.filter(({ vmid, node }) => vmid === change.vmid && node === change.backTo?.node);
    // A shutdown may have changed the config since its digest was recorded.
    const aside =
      there.find(({ digest }) => digest === change.backTo?.digest) ?? (there.length === 1 ? there[0] : undefined);
    return { mac: aside?.mac, at: aside?.until };
  }
  if (change.kind === 'rollback') {
    const guest = context.configured(change.vmid);
    const snapshots = guest && answerOf(await attempt(() => everything.snapshots(guest)));
    return { mac: guest?.mac, at: snapshots?.all.find(({ name }) => name === change.snapshot)?.at };
  }
  const { backup = '', node, original } = change;
  if (original !== undefined) return { mac: context.configured(original)?.mac, at: toSeconds(context.clock.now()) };
  const [archived, backups] = await Promise.all([
    attempt(() => everything.backupGuest(node, backup)),
    attempt(() => everything.backups({ vmid: vmidOfBackup(backup), node })),
  ]);
  return { mac: answerOf(archived)?.mac, at: answerOf(backups)?.found.find(({ volid }) => volid === backup)?.at };
}
