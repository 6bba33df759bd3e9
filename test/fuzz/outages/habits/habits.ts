import { stopNodeGuests } from '../../../../adapters/simulator/cluster/shutdown.ts';
import type { SimulatedVolume } from '../../../../adapters/simulator/cluster/state.ts';
import type { WorldSpec } from '../../../../adapters/simulator/index.ts';
import { GIB } from '../../../../src/core/basics/byte-units.ts';
import { DAY, HOUR, toMs } from '../../../../src/core/basics/time-units.ts';
import { GUESTS, STORAGE } from '../hangs/scenario.ts';
import { FIRST_MIDNIGHT } from '../hangs/story.ts';
import type { HangingWorld } from '../hangs/world.ts';

/** What teams do on purpose. Day 0 is a Wednesday, and the backups run at 01:00. */

export interface Act {
  /** Epoch seconds. */
  readonly at: number;
  run(): unknown;
}

export interface Habit {
  /** People give this as their reason. */
  readonly name: string;
  /** Matches the title of the one alert that it may cost. Without this, it may cost none. */
  readonly alert?: RegExp;
  /** It ends and comes back, and people say so in the form. */
  readonly isRegular?: true;
  /** Nobody is awake for its first alert, so people press the button on the resolved card in the morning. */
  readonly isDeclaredAfterwards?: boolean;
  /** Once it is declared, every daily report says this. */
  readonly inReports?: RegExp;
  equip?(cluster: WorldSpec): void;
  /** Runs before the bot's first start, and returns what people will do later. */
  begin(world: HangingWorld): Act[];
}

export const MONTH = 30;
export const momentOf = (day: number, hour: number): number => FIRST_MIDNIGHT + day * DAY + hour * HOUR;

const once = (day: number, hour: number, run: Act['run']): Act => ({ at: momentOf(day, hour), run });
const every = (days: number, { at, run }: Act): Act[] =>
  Array.from({ length: Math.ceil(MONTH / days) + 1 }, (_, turn) => ({ at: at + turn * days * DAY, run }));

const POLL_INTERVAL = 10;

/** A real node takes longer to shut down than the bot pauses between two polls. */
async function shutDown(world: HangingWorld, node: string, mode: 'shutdown' | 'restart'): Promise<void> {
  const { simulator } = world;
  await world.finishes(stopNodeGuests(simulator, node, mode));
  await world.jumpTo(world.now() + POLL_INTERVAL);
  await world.botLooks();
  await simulator.unplug(node);
  await world.jumpTo(world.now() + POLL_INTERVAL);
}

function switchServer({ simulator, server }: HangingWorld, storage: string, isOn: boolean): Promise<void> {
  simulator.switchStorage(storage, isOn);
  return server.switchLine(isOn);
}

export const SCRATCH_GUEST: Habit = {
  name: 'only for experiments',
  alert: /sandbox/,
  inReports: /sandbox/,
  equip({ guests, backupJobs }) {
    guests?.push({ vmid: 810, name: 'sandbox', kind: 'qemu', node: 'pve1', onboot: true });
    backupJobs?.push({ id: 'trial', storage: STORAGE, schedule: '01:00', vmid: '810' });
  },
  begin: ({ simulator }) => [once(0, 10, () => simulator.world.state.backupJobs.delete('trial'))],
};

export const FULL_STORAGE: Habit = {
  name: 'it does not grow',
  alert: /media/,
  inReports: /media/,
  equip: ({ storages }) =>
    storages.push({ id: 'media', type: 'nfs', content: ['iso'], shared: true, total: 1000 * GIB, used: 840 * GIB }),
  begin: ({ simulator }) => [once(0, 10, () => simulator.fillStorage('pve1', 'media', 80 * GIB))],
};

export const SERVER_SLEEPS_BY_DAY: Habit = {
  name: 'only on at night',
  isRegular: true,
  alert: /attic|keep/,
  inReports: /attic|keep/,
  begin: (world) => [
    once(0, 15, () => switchServer(world, STORAGE, false)),
    ...every(
      1,
      once(1, 0.75, () => switchServer(world, STORAGE, true)),
    ),
    ...every(
      1,
      once(1, 4, () => switchServer(world, STORAGE, false)),
    ),
  ],
};

export const SERVER_RUNS_WEEKLY: Habit = {
  name: 'only on once a week',
  isRegular: true,
  alert: /cellar|keep/,
  inReports: /cellar|keep/,
  equip({ storages, backupJobs }) {
    storages.push({ id: 'cellar', type: 'pbs', content: ['backup'], shared: true, total: 40_000 * GIB });
    backupJobs?.push({
      id: 'weekly',
      storage: 'cellar',
      schedule: 'fri 01:00',
      vmid: `${GUESTS.ledger},${GUESTS.crm}`,
    });
  },
  begin(world) {
    const { server, simulator } = world;
    server.serve(simulator.world, 'cellar');
    for (const kind of ['sync', 'verify', 'prune'] as const)
      for (const job of server.jobs.ofKind(kind)) Object.assign(job, { schedule: 'fri 01:00' });
    server.datastore().gcSchedule = 'fri 01:00';
    return [
      once(0, 15, () => switchServer(world, 'cellar', false)),
      ...every(
        7,
        once(2, 0.75, () => switchServer(world, 'cellar', true)),
      ),
      ...every(
        7,
        once(2, 4, () => switchServer(world, 'cellar', false)),
      ),
    ];
  },
};

/** Two disks take turns under one mount point. The second is empty at first. */
export const ROTATED_DISKS: Habit = {
  name: 'one disk is in the safe',
  isRegular: true,
  alert: /usb|photos/,
  inReports: /usb|photos/,
  equip({ storages, guests, backupJobs }) {
    storages.push({ id: 'usb', type: 'dir', content: ['backup'], nodes: ['pve1'], total: 4000 * GIB });
    guests?.push({ vmid: 820, name: 'photos', kind: 'qemu', node: 'pve1', onboot: true });
    backupJobs?.push({ id: 'to-usb', storage: 'usb', schedule: '01:00', vmid: '820' });
  },
  begin({ simulator: { world } }) {
    let inSafe: SimulatedVolume[] = [];
    function swap() {
      const unplugged = world.volumes.filter(({ storage }) => storage === 'usb');
      for (const { volid } of unplugged) world.dropVolume(volid);
      world.volumes.push(...inSafe);
      inSafe = unplugged;
    }
    return [once(0, 17, swap), ...every(7, once(1, 17, swap))];
  },
};

export const REBOOTS_IN_TURN: Habit = {
  name: 'updates',
  begin: (world) =>
    world.simulator.nodes.slice(0, 2).flatMap((node, turn) => [
      ...every(
        28,
        once(1, 19 + turn / 2, () => shutDown(world, node, 'restart')),
      ),
      ...every(
        28,
        once(1, 19.2 + turn / 2, () => world.simulator.plug(node)),
      ),
    ]),
};

/** It runs while the others are rebooted, since HA would otherwise reset the last node. */
export const COLD_STANDBY: Habit = {
  name: 'cold standby',
  isRegular: true,
  alert: /pve3/,
  inReports: /pve3/,
  begin: (world) => [
    once(0, 13, () => shutDown(world, 'pve3', 'shutdown')),
    ...every(
      28,
      once(1, 18.5, () => world.simulator.plug('pve3')),
    ),
    ...every(
      28,
      once(1, 20.5, () => shutDown(world, 'pve3', 'shutdown')),
    ),
  ],
};

export const HOST_OFF_BY_DAY: Habit = {
  name: 'nobody is at home',
  isRegular: true,
  alert: /pve1|NO ANSWER/,
  inReports: /nobody is at home/,
  begin: (world) => [
    ...every(
      1,
      once(1, 9, () => shutDown(world, 'pve1', 'shutdown')),
    ),
    ...every(
      1,
      once(1, 18, () => world.simulator.plug('pve1')),
    ),
  ],
};

export const CANCELLED_BACKUP: Habit = {
  name: 'wrong storage',
  alert: /Backup.*mailer/,
  equip: ({ storages }) => storages.push({ id: 'local', type: 'dir', content: ['backup'], total: 500 * GIB }),
  begin(world) {
    const { simulator } = world;
    const vmid = String(GUESTS.mailer);
    async function cancel() {
      const byHand = { ...simulator.world.state.backupJobs.get('nightly')!, id: '', storage: 'local', vmid };
      simulator.onTask({ type: 'vzdump', id: vmid }, { stage: 'writing', slowMs: toMs(HOUR) });
      const upid = simulator.backupJobs.run(byHand, 'pve1');
      await world.settles();
      simulator.tasks.interrupt(upid);
    }
    return [once(1, 11, cancel)];
  },
};

/** Switches something off and on again at these hours of every night. */
const nightly = (from: number, until: number, setOn: (isOn: boolean) => unknown): Act[] =>
  [once(1, from, () => setOn(false)), once(1, until, () => setOn(true))].flatMap((act) => every(1, act));

export const LINE_DROPS: Habit = {
  name: 'the provider reconnects',
  isRegular: true,
  alert: /NO ANSWER/,
  begin: ({ simulator }) => nightly(4, 4.15, (isOn) => simulator.switchLine(isOn)),
};

export const NAS_SLEEPS: Habit = {
  name: 'it sleeps at night',
  isRegular: true,
  alert: /films/,
  equip: ({ storages }) =>
    storages.push({ id: 'films', type: 'nfs', content: ['iso'], shared: true, total: 900 * GIB }),
  begin: ({ simulator }) => nightly(2, 6, (isOn) => simulator.switchStorage('films', isOn)),
};
