import { GIB } from '../../../src/core/basics/byte-units.ts';
import { DAY, HOUR, MINUTE } from '../../../src/core/basics/time-units.ts';
import { SimulatedBackupServer } from '../backup-server/index.ts';
import { nowInSeconds, realClock } from '../cluster/clock.ts';
import type { SimulatorClock } from '../cluster/types.ts';
import type { World } from '../cluster/world.ts';
import { type Simulator, type SimulatorOptions, startSimulator } from '../index.ts';
import { addBonds, setBondLeg } from '../systems/network.ts';
import { addShare } from '../systems/shares.ts';
import { fillDisk } from '../systems/space.ts';
import { addPastBackups, addPastSnapshots } from './past.ts';
import {
  FLEET_DATASTORE,
  type FleetClusterName,
  type FleetWorldOptions,
  fleetClusterNames,
  fleetWorld,
  RETIRED_NODE,
} from './worlds.ts';

export interface FleetOptions
  extends Pick<SimulatorOptions, 'pve' | 'clock' | 'speed' | 'taskMs' | 'unreachableMs' | 'ssh'>,
    Pick<FleetWorldOptions, 'scale' | 'oneNamespace'> {
  /** The lines that made the bot's token on the Backup Server. */
  readonly pbsTokenLines: string;
  /** How many of the 17 clusters run, or which. Default: all. */
  readonly clusters?: number | readonly FleetClusterName[];
  /** How many backups each guest has on the Backup Server, and on the NAS. Default 27. */
  readonly nights?: number;
  /** How many snapshots each container has. Default 43. */
  readonly snapshots?: number;
  /** Without it some disks are 91 % full, a node is off for good, and a storage is off by day. */
  readonly isTidy?: boolean;
}

/** Starts a site of many clusters, which share a Backup Server, a NAS and a clock. */
export async function startFleet({ clusters = 17, ...options }: FleetOptions): Promise<Fleet> {
  const { nights = 27, snapshots = 43, isTidy = false, clock = realClock } = options;
  const backupServer = new SimulatedBackupServer({
    clock,
    tokenLines: options.pbsTokenLines,
    datastores: [FLEET_DATASTORE],
  });
  await backupServer.listen();
  Object.assign(backupServer.datastore(), { total: 90_000 * GIB, reservedShare: 0 });
  const simulators = new Map<FleetClusterName, Simulator>();
  for (const name of typeof clusters === 'number' ? fleetClusterNames(clusters) : clusters) {
    const simulator = await startSimulator({ ...options, world: fleetWorld(name, { ...options, backupServer }) });
    const { world } = simulator;
    addBonds(world);
    addShare(world);
    addPastBackups(world, nights, simulators.size);
    addPastSnapshots(world, snapshots);
    backupServer.serve(world);
    if (!isTidy) fillSomeDisks(world);
    if (!isTidy && world.nodes.has(RETIRED_NODE)) await simulator.unplug(RETIRED_NODE, 'reset');
    simulators.set(name, simulator);
  }
  return new Fleet({ simulators, backupServer, clock, isTidy });
}

function fillSomeDisks(world: World): void {
  for (const guest of world.state.guests.values())
    if (guest.kind === 'lxc' && guest.vmid % 20 === 7) fillDisk(guest, 'rootfs', Math.ceil(0.91 * 8 * GIB));
}

interface FleetParts {
  readonly simulators: ReadonlyMap<string, Simulator>;
  readonly backupServer: SimulatedBackupServer;
  readonly clock: SimulatorClock;
  readonly isTidy: boolean;
}

/** The running site, with the controls for what its clusters have in common. */
export class Fleet {
  readonly simulators: FleetParts['simulators'];
  readonly backupServer: SimulatedBackupServer;
  /** While true, a bond of `z5b` loses a leg for 8 minutes in 4 hours, and the line to `s6` is down for 4 in 3. */
  doLinksDrop = false;
  readonly #parts: FleetParts;
  readonly #cutOff = new Set<string>();

  constructor(parts: FleetParts) {
    this.#parts = parts;
    this.simulators = parts.simulators;
    this.backupServer = parts.backupServer;
  }

  get names(): readonly string[] {
    return [...this.simulators.keys()];
  }

  cluster(name: string): Simulator {
    const simulator = this.simulators.get(name);
    if (!simulator) throw new Error(`cluster ${name} does not run`);
    return simulator;
  }

  /** The lines to these clusters go down, or are back. */
  async switchLines(on: boolean, names = this.names): Promise<void> {
    for (const name of names) {
      if (on === !this.#cutOff.has(name)) continue;
      if (on) this.#cutOff.delete(name);
      else this.#cutOff.add(name);
      await this.cluster(name).switchLine(on);
    }
  }

  isCutOff(name: string): boolean {
    return this.#cutOff.has(name);
  }

  /** The Backup Server goes down for everybody, or is back. */
  switchBackupServer(on: boolean): Promise<void> {
    for (const simulator of this.simulators.values()) simulator.switchStorage('pbs', on);
    return this.backupServer.switchLine(on);
  }

  /** This share of its datastore is in use, as the Backup Server and every cluster report it. */
  fillBackupServer(share: number): void {
    this.backupServer.datastore().fill(share);
  }

  /** Does what is due by the time of day, such as the backup jobs. Whoever moves the clock calls it each minute. */
  async round(): Promise<void> {
    const time = nowInSeconds(this.#parts.clock) % DAY;
    for (const simulator of this.simulators.values()) simulator.backupJobs.round();
    if (!this.#parts.isTidy) this.#switchNightStorage(time >= 21 * HOUR || time < 6 * HOUR);
    if (this.doLinksDrop) await this.#dropLinks(time / MINUTE);
  }

  #switchNightStorage(on: boolean): void {
    const z4 = this.simulators.get('z4');
    const isOn = !z4?.world.state.storages.get('night')?.offline;
    if (isOn !== on) z4?.switchStorage('night', on);
  }

  async #dropLinks(minute: number): Promise<void> {
    const isDown = (every: number, from: number, minutes: number) =>
      minute % every >= from && minute % every < from + minutes;
    if (this.simulators.has('z5')) setBondLeg(this.cluster('z5').world, 'z5b', !isDown(240, 100, 8));
    if (this.simulators.has('s6')) await this.switchLines(!isDown(180, 140, 4), ['s6']);
  }

  async close(): Promise<void> {
    await Promise.all([...this.simulators.values(), this.backupServer].map((part) => part.close()));
  }
}
