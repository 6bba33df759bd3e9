import type { SimulatedVolume } from '../../../../adapters/simulator/cluster/state.ts';
import { MINUTE } from '../../../../src/core/basics/time-units.ts';
import type { RequestRecord } from '../../../../src/core/plans/request.ts';
import type { ChatUser } from '../chat-user.ts';
import type { Oracle } from './oracle.ts';
import { GUESTS, STORAGES } from './scenario.ts';
import type { BackupWorld } from './world.ts';

/** Backups change between a plan and its approval. It must end with the backup that its card named, and only then. */

const MISHAPS = ['vanishes', 'fails', 'is out of reach'] as const;
type Mishap = (typeof MISHAPS)[number];

const DELETIONS = ['rollback', 'destroy'] as const;
type Deletion = (typeof DELETIONS)[number];

const ruleOf = (deletion: Deletion, mishap: Mishap) =>
  `${deletion} ${mayRun(deletion, mishap) ? 'runs' : 'asks again'} if its backup ${mishap}`;
const mayRun = (deletion: Deletion, mishap: Mishap) => deletion === 'rollback' && mishap === 'is out of reach';

export const LATE_APPROVAL_RULES = DELETIONS.flatMap((deletion) => [
  ...MISHAPS.map((mishap) => ruleOf(deletion, mishap)),
  `nightly backup voids no ${deletion}`,
]);

/** This uses the guest that the other deletions have left. */
export async function approvesLate(world: BackupWorld, user: ChatUser, oracle: Oracle): Promise<void> {
  const { backups, backupJobs, world: cluster } = world.simulator;
  const { seed } = world.scenario;
  const guest = Object.values(GUESTS).flatMap((vmid) => cluster.guest(vmid) ?? [])[0]!;
  const { vmid } = guest;
  guest.running = false;
  // The data disk that a story excludes is only a line in the config, and so can have no snapshot.
  delete guest.config['scsi1'];
  guest.snapshots = [{ name: 'late', snaptime: world.now(), description: '', config: guest.config }];
  cluster.reports.catchUp();
  const lines = { rollback: `snapshot rollback ${vmid} late`, destroy: `destroy ${vmid}` };

  function namedIn({ plan }: RequestRecord): SimulatedVolume | undefined {
    const named = plan.observations
      .flatMap(({ claims = [] }) => claims)
      .find((claim) => claim.kind === 'usable-backup');
    return backups.of(vmid).find(({ ctime, storage }) => ctime === named?.at && storage === named.storage);
  }

  async function befall(mishap: Mishap, { storage, volid }: SimulatedVolume): Promise<void> {
    world.tell(`TRUTH ${volid} ${mishap}`);
    if (mishap === 'vanishes') cluster.dropVolume(volid);
    if (mishap === 'is out of reach') cluster.state.storages.get(storage)!.offline = true;
    if (mishap !== 'fails') return;
    backups.damage(volid);
    if (storage === STORAGES.server && seed % 3 === 0) world.server.jobs.run('again');
    else await user.types(`backup test ${vmid} from:${volid}`);
  }

  async function meetsMishap(deletion: Deletion, mishap: Mishap): Promise<void> {
    let named: SimulatedVolume | undefined;
    const { first, second } = await user.approvesAfter(lines[deletion], async (request) => {
      named = namedIn(request);
      if (named) await befall(mishap, named);
    });
    if (!named) return;
    cluster.state.storages.get(named.storage)!.offline = false;
    const isWarned = second?.plan.risks.some(({ code }) => code === 'named-backup-gone') === true;
    const isRight = mayRun(deletion, mishap) ? first.state === 'done' : first.state === 'superseded' && isWarned;
    oracle.holds(ruleOf(deletion, mishap), isRight, `${lines[deletion]} is ${first.state}`);
  }

  async function meetsNightlyBackup(deletion: Deletion): Promise<void> {
    const { first } = await user.approvesAfter(lines[deletion], async (request) => {
      const named = namedIn(request);
      for (const job of cluster.state.backupJobs.values()) {
        backupJobs.runOnAll(job);
        const end = world.now() + MINUTE;
        await world.passesUntil(() => world.now() >= end, 2 * MINUTE);
      }
      // After damage, a backup whose predecessor is pruned counts only with a verification of its own.
      world.server.jobs.run('v-all');
      // A job that keeps only one backup prunes the one that the card named.
      if (named) cluster.dropVolume(named.volid);
    });
    oracle.holds(`nightly backup voids no ${deletion}`, first.state === 'done', `${lines[deletion]} is ${first.state}`);
  }

  world.server.jobs.add({ kind: 'verify', id: 'again', ignoreVerified: false });
  // A failure puts all backups on the server in doubt, so it comes last. So does a destroy that is to run.
  const [early, late] = seed % 4 < 2 ? DELETIONS : DELETIONS.toReversed();
  if (seed % 3 === 2) {
    await meetsMishap(early!, 'is out of reach');
    await meetsMishap(late!, 'vanishes');
    await meetsNightlyBackup('destroy');
  } else {
    await meetsNightlyBackup('rollback');
    await meetsMishap(early!, seed % 3 === 0 ? 'vanishes' : 'is out of reach');
    await meetsMishap(late!, 'fails');
  }
}
