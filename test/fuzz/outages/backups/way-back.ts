import type { SimulatedVolume } from '../../../../adapters/simulator/cluster/state.ts';
import { HOUR } from '../../../../src/core/basics/time-units.ts';
import type { ChatUser, Outcome } from '../chat-user.ts';
import type { Oracle } from './oracle.ts';
import { GUESTS, STORAGES } from './scenario.ts';
import type { BackupWorld } from './world.ts';

/** A plan warns exactly when its way back is broken in a way that the bot could see. Always warning fails too. */

export const DELETIONS = ['delete', 'rollback', 'overwrite', 'destroy'] as const;
type Deletion = (typeof DELETIONS)[number];

const WARNINGS = [
  'no-recent-backup',
  'not-in-backup',
  'damaged-backup',
  'last-backup',
  'backup-owner',
  'cannot-open-backup',
];

/** The person shuts each guest down, reads every plan that would delete its data, and starts it again. */
export async function considersDeletions(world: BackupWorld, user: ChatUser, oracle: Oracle): Promise<void> {
  const { simulator, scenario } = world;
  for (const holder of ['bascule@pve', 'bascule@pve!operate']) simulator.grant(holder, '/vms', 'PVEVMAdmin');
  for (const vmid of Object.values(GUESTS)) {
    const guest = simulator.world.guest(vmid)!;
    if (guest.lock) continue;
    const { running, config, snapshots } = guest;
    guest.running = false;
    const volid = `local-zfs:vm-${vmid}-disk-8`;
    const hasNewDisk = vmid === GUESTS.mail && scenario.seed % 2 === 0;
    if (hasNewDisk) {
      const { volumes } = simulator.world;
      volumes.push({ ...volumes.find((one) => one.vmid === vmid && one.content === 'images')!, volid });
      guest.config = { ...config, scsi2: `${volid},size=8G` };
    }
    guest.snapshots = [{ name: 'before', snaptime: world.now(), description: '', config: guest.config }];
    simulator.world.reports.catchUp();
    for (const deletion of DELETIONS) await judgePlan(deletion, vmid, world, oracle, (line) => user.considers(line));
    if (hasNewDisk) simulator.world.dropVolume(volid, guest.node);
    Object.assign(guest, { running, config, snapshots });
    simulator.world.reports.catchUp();
  }
}

/** At the end the person carries them all out on one guest, so that each plan meets what the one before has left. */
export async function carriesOutDeletions(world: BackupWorld, user: ChatUser, oracle: Oracle): Promise<void> {
  const vmid = world.random.pick(Object.values(GUESTS));
  await user.types(`shutdown ${vmid}`);
  await user.types(`snapshot create ${vmid} before`);
  for (const deletion of DELETIONS)
    await judgePlan(deletion, vmid, world, oracle, async (line) => {
      const { card, request } = await user.types(line, 'alice');
      if (request?.state === 'done' && !request.plan.risks.some(({ code }) => WARNINGS.includes(code))) {
        const isLeft = world.simulator.backups
          .of(vmid)
          .some((one) => world.seemsUsable(one) && world.canStartFrom(one));
        oracle.holds(`quiet ${deletion} leaves a backup`, isLeft, card.title);
      }
      return { card, request };
    });
}

async function judgePlan(
  deletion: Deletion,
  vmid: number,
  world: BackupWorld,
  oracle: Oracle,
  ask: (line: string) => Promise<Outcome>,
): Promise<void> {
  const { backups, world: cluster } = world.simulator;
  const disks = Object.keys(cluster.guest(vmid)!.config).filter((key) => /^scsi\d/.test(key));
  const lacks = ({ skipped = [], config = '' }: SimulatedVolume) => [
    ...skipped,
    ...disks.filter((key) => !new RegExp(`^${key}: (?!.*backup=0)`, 'm').test(config)),
  ];
  const isWhole = (backup?: SimulatedVolume) => backup !== undefined && lacks(backup).length === 0;
  const listed = backups
    .of(vmid)
    .filter(({ storage, unfinished }) => !unfinished && !cluster.state.storages.get(storage)?.offline);
  const usable = listed.filter((backup) => world.seemsUsable(backup));
  // Beside damage, the bot may doubt sound backups on the server. Either view of them is right.
  const undoubted = usable.filter(({ storage }) => storage !== STORAGES.server || !world.isInDoubt(vmid));
  const excluded = disks.filter((key) => String(cluster.guest(vmid)!.config[key]).includes('backup=0'));

  async function judge(line: string, isSafeWith: (left: SimulatedVolume[]) => boolean) {
    const isSafe = isSafeWith(usable);
    if (isSafe !== isSafeWith(undoubted)) return;
    const { request } = await ask(line);
    // A refusal deletes nothing. The sample makes sure that each kind is planned, with and without a warning.
    if (!request) return;
    const warnings = request.plan.risks.filter(({ code }) => WARNINGS.includes(code));
    const rule = `${deletion} ${isSafe ? 'is quiet with' : 'warns without'} a way back`;
    oracle.holds(rule, isSafe === (warnings.length === 0), `${line}: ${JSON.stringify(warnings)}`);
  }

  const isRecent = ({ ctime }: SimulatedVolume) => world.now() - ctime <= 26 * HOUR;
  if (deletion === 'destroy')
    return judge(`destroy ${vmid}`, (left) => excluded.length === 0 && isWhole(left.findLast(isRecent)));
  const [oldest, newest] = [usable[0], listed.at(-1)];
  if (!newest) return;
  if (deletion === 'rollback') return judge(`snapshot rollback ${vmid} before`, (left) => isWhole(left.at(-1)));
  // An overwrite keeps the disks that backups leave out, and attaches them again.
  if (deletion === 'overwrite')
    return judge(
      `restore ${vmid} overwrite:yes from:${newest.volid}`,
      (left) => left.includes(newest) && lacks(newest).every((name) => excluded.includes(name)),
    );
  if (!oldest) return;
  const standsIn = (other: SimulatedVolume) =>
    other !== oldest && world.canStartFrom(other) && lacks(other).every((name) => lacks(oldest).includes(name));
  await judge(`backup delete ${vmid} volume:${oldest.volid}`, (left) => left.some(standsIn));
}
