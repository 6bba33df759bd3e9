import { startGuest, stopGuest } from '../../../../adapters/simulator/api/power.ts';
import { migrateGuest } from '../../../../adapters/simulator/cluster/migration.ts';
import type { SimulatedGuest } from '../../../../adapters/simulator/cluster/state.ts';
import type { TaskWork } from '../../../../adapters/simulator/cluster/tasks.ts';
import { haltGuest, simulatedTaskType } from '../../../../adapters/simulator/cluster/world.ts';
import type { TaskFault, TaskMatch } from '../../../../adapters/simulator/index.ts';
import { HOUR, toMs } from '../../../../src/core/basics/time-units.ts';
import { describeTrouble, GUESTS, type Loss, SERVER_JOBS, type Task, type Trouble, type Way } from './scenario.ts';
import type { HangingWorld } from './world.ts';

/** What people do to the cluster, and the one way in which any task is made to go wrong. */

const guestOf = ({ simulator }: HangingWorld, vmid: number): SimulatedGuest => simulator.world.guest(vmid)!;
const asRoot = ({ simulator: { world, tasks, effects } }: HangingWorld) => ({ world, tasks, effects, by: 'root@pam' });

function taskOf(guest: SimulatedGuest, verb: string) {
  return { node: guest.node, type: simulatedTaskType(guest, verb), id: String(guest.vmid) };
}

function runs(world: HangingWorld, guest: SimulatedGuest, verb: string, work: TaskWork, ended?: () => void): void {
  world.simulator.tasks.start(taskOf(guest, verb), work, ended);
}

const starts = (world: HangingWorld, guest: SimulatedGuest) =>
  runs(world, guest, 'start', (run) => startGuest(asRoot(world), guest, run));

const stops = (world: HangingWorld, guest: SimulatedGuest, verb: 'shutdown' | 'reboot', ended?: () => void) =>
  runs(world, guest, verb, (run) => stopGuest(asRoot(world), guest, run, 'shutdown'), ended);

/** The task of a reboot only stops the guest. Another one starts it. */
const reboots = (world: HangingWorld, guest: SimulatedGuest) =>
  stops(world, guest, 'reboot', () => starts(world, guest));

const moves = (world: HangingWorld, guest: SimulatedGuest) =>
  runs(world, guest, 'migrate', (run) => migrateGuest(asRoot(world), guest, { target: 'pve2', restart: true }, run));

/** Which tasks go wrong and at which stage, and what makes one of them run if no schedule does. */
interface Victim {
  readonly match: TaskMatch;
  readonly stage?: string;
  readonly error: string;
  readonly trigger?: () => unknown;
}

const startOf = (guest: SimulatedGuest) => ({
  match: taskOf(guest, 'start'),
  stage: 'starting',
  error:
    guest.kind === 'lxc' ? `startup for container '${guest.vmid}' failed` : 'start failed: QEMU exited with code 1',
});

const serverJob = (type: keyof typeof SERVER_JOBS, error: string) => (): Victim => ({
  match: { type, id: SERVER_JOBS[type] },
  error,
});

const WRITE_ERROR = 'Input/output error';

const VICTIMS: Record<Task, (world: HangingWorld, way: Way) => Victim> = {
  start: (world, way) => {
    const guest = guestOf(world, world.random.pick([GUESTS.ledger, GUESTS.mailer]));
    // After a shutdown, only the task of its start shows that the guest is wanted again.
    const wasShutDown = way !== 'never begins' && world.random.chance(0.5);
    async function trigger() {
      if (wasShutDown) stops(world, guest, 'shutdown');
      else haltGuest(guest);
      await world.settles();
      starts(world, guest);
    }
    return { ...startOf(guest), trigger };
  },
  reboot: (world) => {
    const guest = guestOf(world, world.random.pick([GUESTS.crm, GUESTS.wiki]));
    return { ...startOf(guest), trigger: () => reboots(world, guest) };
  },
  'HA start': (world) => {
    const guest = guestOf(world, GUESTS.shop);
    return { ...startOf(guest), trigger: () => haltGuest(guest) };
  },
  startall: (world) => {
    async function trigger() {
      const { node } = guestOf(world, GUESTS.crm);
      await world.finishes(world.simulator.shutDown(node, 'restart'));
      await world.simulator.plug(node);
    }
    const whole = { match: { type: 'startall' }, error: 'unable to read the list of guests' };
    return { ...world.random.pick([whole, startOf(guestOf(world, GUESTS.crm))]), trigger };
  },
  move: (world) => {
    const guest = guestOf(world, GUESTS.ledger);
    const stage = world.random.pick(['copying', 'starting']);
    return { match: taskOf(guest, 'migrate'), stage, error: WRITE_ERROR, trigger: () => moves(world, guest) };
  },
  // The task of several guests has no id.
  'snapshot backup': ({ random }) => ({
    match: { type: 'vzdump', id: random.pick(['', String(GUESTS.vault)]) },
    stage: 'writing',
    error: WRITE_ERROR,
  }),
  'stop backup': ({ random }) => ({
    match: { type: 'vzdump', id: String(GUESTS.wiki) },
    stage: random.pick(['stopped', 'writing']),
    error: WRITE_ERROR,
  }),
  replication: ({ random }) => ({
    match: { type: 'replication', id: random.pick([`${GUESTS.mailer}-0`, `${GUESTS.shop}-0`, undefined]) },
    error: `command 'zfs snapshot' failed: got timeout`,
  }),
  sync: serverJob('sync', 'client error (Connect)'),
  verify: serverJob('verify', `${WRITE_ERROR} (os error 5)`),
  prune: serverJob('prune', 'Read-only file system (os error 30)'),
  collection: serverJob('collection', 'Structure needs cleaning (os error 117)'),
};

function backupsVanish({ simulator, random }: HangingWorld, loss: Loss): void {
  const all = Object.values(GUESTS);
  for (const vmid of loss === 'backups of one guest vanish' ? [random.pick(all)] : all)
    for (const { volid } of simulator.backups.of(vmid).slice(loss === 'newest backups vanish' ? -1 : 0))
      simulator.world.dropVolume(volid);
}

export async function troubleBegins(world: HangingWorld, trouble: Trouble): Promise<void> {
  world.tell(`TRUTH ${describeTrouble(trouble)}`);
  if ('loss' in trouble) return backupsVanish(world, trouble.loss);
  const { match, stage, error, trigger } = VICTIMS[trouble.task](world, trouble.way);
  const faults: Record<Way, TaskFault> = {
    hangs: { hang: true, stage },
    fails: { fail: error, stage },
    'never begins': { neverBegins: true },
  };
  world.tell(`TRUTH the fault is for ${JSON.stringify({ ...match, stage })}`);
  world.simulator.onTask({ ...match, times: Number.POSITIVE_INFINITY }, faults[trouble.way]);
  await trigger?.();
  await world.settles();
}

/** None of this is worth a message. */
export async function ordinaryDayBegins(world: HangingWorld): Promise<void> {
  const { calm, slowHours } = world.scenario;
  stops(world, guestOf(world, GUESTS.spare), 'shutdown');
  if (calm) {
    reboots(world, guestOf(world, GUESTS.crm));
    moves(world, guestOf(world, GUESTS.ledger));
  }
  if (calm?.startsWith('slow backup'))
    world.simulator.onTask(
      { type: 'vzdump', id: String(GUESTS.vault) },
      { stage: 'writing', slowMs: toMs(slowHours * HOUR) },
    );
  await world.settles();
}

export async function allIsMended(world: HangingWorld): Promise<void> {
  const { state } = world.simulator.world;
  world.tell('TRUTH all is mended');
  world.simulator.faults.mendTasks();
  await world.settles();
  await world.settles();
  for (const service of Object.values(state.ha.manager.services))
    if (service.state === 'error') service.state = 'stopped';
  const isStartedByHa = (vmid: number) =>
    Object.keys(state.ha.manager.services).some((sid) => sid.endsWith(`:${vmid}`));
  // On one host, `spare` is among the guests that the reboot should have started.
  const wasRebooted = world.scenario.troubles.some((trouble) => 'task' in trouble && trouble.task === 'startall');
  const staysOff = wasRebooted && world.simulator.nodes.length === 1 ? undefined : GUESTS.spare;
  for (const guest of state.guests.values())
    if (!guest.running && guest.vmid !== staysOff && !isStartedByHa(guest.vmid)) starts(world, guest);
  await world.settles();
}
