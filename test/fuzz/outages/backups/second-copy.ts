import { SimulatedDatastore } from '../../../../adapters/simulator/backup-server/datastore.ts';
import type { SimulatedVolume } from '../../../../adapters/simulator/cluster/state.ts';
import { DAY } from '../../../../src/core/basics/time-units.ts';
import { textOf } from '../channel.ts';
import type { ChatUser } from '../chat-user.ts';
import type { Oracle } from './oracle.ts';
import { DATASTORE, GUESTS, STORAGES } from './scenario.ts';
import type { BackupWorld } from './world.ts';

const { ledger, mail } = GUESTS;

/** `takes` is whom the filters admit. From the second night on, the job no longer sees the guest `loses`. */
const SYNCS: readonly { groupFilter?: string[]; verifiedOnly?: true; takes: number[]; loses?: number }[] = [
  { takes: [ledger, mail], loses: mail },
  { groupFilter: ['type:ct'], takes: [ledger] },
  { verifiedOnly: true, takes: [ledger, mail] },
  { groupFilter: [`exclude:group:ct/${ledger}`], takes: [mail], loses: mail },
  { groupFilter: ['regex:^(ct|vm)/[78]'], takes: [ledger, mail] },
  { groupFilter: [`group:ct/${ledger}`, 'type:vm'], takes: [ledger, mail], loses: ledger },
  { takes: [ledger, mail] },
];

/** A filtered sync to a second datastore. It ends with OK, whatever it has copied. */
export class SecondCopy {
  readonly #world: BackupWorld;
  readonly #sync: (typeof SYNCS)[number];
  readonly #volumes: SimulatedVolume[] = [];

  constructor(world: BackupWorld) {
    const { server, simulator, scenario } = world;
    this.#world = world;
    this.#sync = SYNCS[scenario.seed % SYNCS.length]!;
    const datastore = new SimulatedDatastore('second');
    const holder = { volumes: this.#volumes, foreignVolumes: new Map(), otherGroupOwners: new Map() };
    const storage = { ...simulator.world.state.storages.get(STORAGES.server)! };
    datastore.serve({ world: holder as unknown as typeof simulator.world, storage });
    server.datastores.push(datastore);
    server.jobs.add({
      ...this.#sync,
      kind: 'sync',
      id: 'twin',
      store: 'second',
      remoteStore: DATASTORE,
      schedule: 'daily',
    });
  }

  /** A sync checks each chunk, so only sound backups arrive. */
  runs(): void {
    const { simulator, server, nights } = this.#world;
    const { takes, loses, verifiedOnly } = this.#sync;
    const seen = takes.filter((vmid) => nights < 2 || vmid !== loses).flatMap((vmid) => this.#backupsOf(vmid));
    for (const backup of seen.filter(({ volid }) => !this.#volumes.some((copy) => copy.volid === volid)))
      if (simulator.backups.canRestore(backup.volid) && (!verifiedOnly || backup.verification?.state === 'ok'))
        this.#volumes.push({ ...backup });
    server.jobs.run('twin');
  }

  /** The lists behind the card may be a day old. */
  async checkCard(user: ChatUser, oracle: Oracle): Promise<void> {
    const text = textOf((await user.types('backup jobs')).card);
    const [claim, copied, owed] = /twin on keep had copied the newest backup of (\d+) of (\d+)/.exec(text) ?? [];
    if (!claim)
      return oracle.holds('copy is judged or called not compared', /twin on keep was not compared/.test(text), text);
    const { takes, loses } = this.#sync;
    const restorable = takes.filter((vmid) => {
      const due = this.#backupsOf(vmid).findLast(({ ctime }) => ctime < this.#world.now() - DAY)?.ctime ?? 0;
      return this.#volumes.some((copy) => copy.vmid === vmid && copy.ctime >= due);
    });
    const leastOwed = takes.filter((vmid) => this.#backupsOf(vmid).length > 0).length;
    const isTrue = Number(copied) <= restorable.length && Number(owed) >= leastOwed && Number(owed) <= takes.length;
    const rule = loses ? 'guest that stops arriving is not called copied' : 'what is called copied can be restored';
    oracle.holds(rule, isTrue, `"${claim}", but the copy holds only ${restorable.join(', ')} of ${takes.join(', ')}`);
  }

  #backupsOf(vmid: number): SimulatedVolume[] {
    const { backups } = this.#world.simulator;
    return backups.of(vmid).filter(({ storage, unfinished }) => storage === STORAGES.server && !unfinished);
  }
}
