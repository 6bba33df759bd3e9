import type { SimulatedGuest } from '../../adapters/simulator/cluster/state.ts';
import type { Simulator } from '../../adapters/simulator/index.ts';
import type { Dice } from './dice.ts';

/** What somebody might type with the cluster as it is. Some of it is refused, and that is part of the story. */

const nounOf = ({ kind }: SimulatedGuest): string => (kind === 'lxc' ? 'ct' : 'vm');
const firstDiskOf = (kind: SimulatedGuest['kind']): string => (kind === 'lxc' ? 'rootfs' : 'scsi0');

export function someCommand(simulator: Simulator, dice: Dice): string {
  const pressing = whatPresses(simulator, dice);
  if (pressing.length > 0 && dice.chance(0.55)) return dice.pick(pressing);
  return dice.pick(dice.chance(0.35) ? forMany(simulator, dice) : forOne(simulator, dice));
}

/** The rare states, in which one command follows another: a node is off, was emptied or has newer data, a disk was moved, or a backup job made. */
function whatPresses({ nodes, world }: Simulator, dice: Dice): readonly string[] {
  const { backupJobs, guests, ha, jobs } = world.state;
  const afterFailure = [...jobs.values()].flatMap((job) => {
    const guest = guests.get(job.guest);
    if (!guest) return [];
    const [noun, { vmid }] = [nounOf(guest), guest];
    if (!world.node(guest.node).powered) return [`${noun} recover ${vmid} seen:"the panel shows it off"`];
    if (!job.disable || !world.node(job.target).powered) return [];
    const replication = `replication ${dice.pick(['enable', 'enable', 'remove', 'renew'])} ${job.id}`;
    return [replication, dice.pick([`${noun} migrate ${vmid} target:${job.target}`, `rules fix vmid:${vmid}`])];
  });
  const emptied = nodes.filter((node) => ha.manager.nodeStatus[node] === 'maintenance');
  const oldDisks = [...guests.values()]
    .filter(({ config }) => 'unused0' in config)
    .flatMap(({ kind, vmid }) => [
      `disk remove ${vmid} unused0`,
      `disk attach ${vmid} unused0 instead:${firstDiskOf(kind)}`,
      `disk attach ${vmid} unused0${kind === 'lxc' ? ` path:/mnt/old${dice.below(10_000)}` : ''}`,
    ]);
  const jobsFromChat = [...backupJobs.values()]
    .filter(({ comment }) => comment?.startsWith('bascule:'))
    .map(({ id }) => dice.pick([`backup remove ${id}`, `backup schedule ${id} schedule:0${1 + dice.below(5)}:15`]));
  return [
    ...afterFailure,
    ...oldDisks,
    ...jobsFromChat,
    ...emptied.map((node) => `node ${dice.pick(['return', 'return', 'reboot'])} ${node}`),
  ];
}

function forMany({ nodes, world }: Simulator, dice: Dice): readonly string[] {
  const vmids = [...world.state.guests.keys()];
  return [
    // Only a move leaves an unused disk, which several commands need.
    ...[1, 2].map(() => moveOfFirstDisk(dice.pick([...world.state.guests.values()]))),
    `node drain ${dice.pick(nodes)}`,
    `node drain ${dice.pick(nodes)} down:yes`,
    `node ${dice.pick(['reboot', 'shutdown'])} ${dice.pick(nodes)} down:yes`,
    'backup cover',
    `backup cover vmid:${dice.pick([110, 115, 120])},${dice.pick([200, 201])}`,
    `backup add${dice.pick(['', ` vmid:${dice.pick(vmids)}`])} keep:keep-last=${1 + dice.below(4)}`,
    `backup schedule backup-nightly schedule:${dice.pick(['04:00', '"sat 03:00"', '"every 6 hours"'])}`,
    'backup remove backup-nightly',
    `backup retention backup-nightly keep:keep-last=${1 + dice.below(4)}`,
    `rules fix rule:${dice.pick(['protection', 'swap', 'onboot', 'backup', 'replication'])}`,
    `rules fix vmid:${dice.pick(vmids)}`,
    `ct create hostname:new${dice.below(10_000)}${dice.pick(['', '', ' vmid:100', ' pool:data', ' disk:4,/srv/data=2'])}`,
  ];
}

function forOne({ nodes, world }: Simulator, dice: Dice): readonly string[] {
  const guest = dice.pick([...world.state.guests.values()]);
  const [noun, { vmid, running, snapshots }] = [nounOf(guest), guest];
  const other = dice.pick(nodes.filter((node) => node !== guest.node));
  const job = [...world.state.jobs.values()].find((one) => one.guest === vmid);
  const isManaged = world.state.ha.resources.has(`${noun}:${vmid}`);
  const hasBackup = world.volumes.some((volume) => volume.content === 'backup' && volume.vmid === vmid);
  const restores = [`backup test ${vmid}`, `${noun} restore ${vmid}${running ? '' : ' replace:yes'} start:yes`];
  return [
    ...(running ? ['stop', 'shutdown', 'reboot'] : ['start', 'destroy']).map((verb) => `${noun} ${verb} ${vmid}`),
    `${noun} migrate ${vmid}${dice.pick(['', ` target:${other}`])}`,
    `${noun} resize ${vmid} disk:+1G cores:${2 + dice.below(3)}`,
    `backup run ${vmid} storage:backups`,
    `snapshot create vmid:${vmid} snapshot:s${dice.below(10_000)}`,
    ...snapshots.slice(-1).map(({ name }) => `snapshot ${dice.pick(['delete', 'rollback'])} ${vmid} ${name}`),
    job ? `replication ${dice.pick(['disable', 'remove'])} ${job.id}` : `replication add vmid:${vmid} target:${other}`,
    isManaged ? dice.pick([`ha remove ${vmid}`, `ha set vmid:${vmid} nodes:${other},${guest.node}`]) : `ha add ${vmid}`,
    ...(hasBackup ? restores : []),
    ...forDisks(guest, dice),
  ];
}

function forDisks(guest: SimulatedGuest, dice: Dice): readonly string[] {
  const { config, kind, vmid } = guest;
  const path = kind === 'lxc' ? ` path:/srv/new${dice.below(10_000)}` : '';
  return [
    `disk add ${vmid} size:1${path}`,
    moveOfFirstDisk(guest),
    `${nounOf(guest)} ${config['protection'] === 1 ? 'unprotect' : 'protect'} ${vmid}`,
  ];
}

function moveOfFirstDisk({ config, kind, vmid }: SimulatedGuest): string {
  const key = firstDiskOf(kind);
  return `disk move ${vmid} ${String(config[key]).startsWith('tank:') ? 'local-zfs' : 'tank'} volume:${key}`;
}
