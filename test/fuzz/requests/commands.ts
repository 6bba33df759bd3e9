import type { SimulatedGuest } from '../../../adapters/simulator/cluster/state.ts';
import type { Simulator } from '../../../adapters/simulator/index.ts';
import type { Command } from '../../../src/core/commands/command.ts';
import type { SeededRandom } from './seeded-random.ts';

/** What somebody might type with the cluster as it is. Some of it is refused, and that is part of the story. */

const nounOf = ({ kind }: SimulatedGuest): string => (kind === 'lxc' ? 'ct' : 'vm');
const firstDiskOf = (kind: SimulatedGuest['kind']): string => (kind === 'lxc' ? 'rootfs' : 'scsi0');

/** Every command that has a plan takes part, a new one too. Those for whole nodes come more often, as they have most steps. */
export function someCommand(
  commands: readonly Command[],
  simulator: Simulator,
  random: SeededRandom,
  lastRun: string,
): string {
  const pressing = whatPresses(simulator, random);
  if (pressing.length > 0 && random.chance(0.35)) return random.pick(pressing);
  const changing = commands.filter((command) => 'plan' in command);
  const { name, examples } = random.pick(
    random.chance(0.25) ? changing.filter(({ name }) => /^node (update|drain)/.test(name)) : changing,
  );
  const guest = random.pick(fittingGuests(name, simulator));
  const lines = [
    ...examples.map((example) => fitExample(example, guest, simulator, random)),
    ...otherLines(guest, simulator, random).filter((line) => line.startsWith(name)),
  ];
  // Set times come from draws.ts, since somebody has to let the time pass.
  return random
    .pick(lines)
    .replace(/ at:("[^"]*"|\S+)/, '')
    .replace(/undo id:\w+/, `undo id:${lastRun}`);
}

/** Prefers the guests that have what the command works on, so that fewer lines are refused. */
function fittingGuests(command: string, { world }: Simulator): readonly SimulatedGuest[] {
  const all = [...world.state.guests.values()].filter(({ config }) => !config['template']);
  const fitting = all.filter((guest) => {
    const { vmid, running, snapshots } = guest;
    if (/^(ct|vm) /.test(command) && !command.startsWith(nounOf(guest))) return false;
    if (/ (start|destroy)$/.test(command)) return !running;
    if (/^snapshot (delete|rollback)|^file/.test(command)) return snapshots.length > 0;
    if (/restore|^backup (test|delete)/.test(command)) return backupOf(vmid, world) !== undefined;
    if (command.startsWith('replication')) return world.state.jobs.has(`${vmid}-0`) !== command.endsWith('add');
    if (command.startsWith('ha'))
      return world.state.ha.resources.has(`${nounOf(guest)}:${vmid}`) !== command.endsWith('add');
    return running;
  });
  return fitting.length > 0 ? fitting : all;
}

const backupOf = (vmid: number, { volumes }: Simulator['world']) =>
  volumes.findLast((volume) => volume.content === 'backup' && volume.vmid === vmid)?.volid;

/** Puts this cluster's guest, nodes, snapshot and backup into an example of the help. */
function fitExample(example: string, guest: SimulatedGuest, { nodes, world }: Simulator, random: SeededRandom): string {
  const shift = random.below(nodes.length);
  const fresh = `new${random.below(10_000)}`;
  const snapshot = example.includes('create') ? fresh : (guest.snapshots.at(-1)?.name ?? fresh);
  return example
    .replace(/(?<= |vmid:|job:)[12]\d\d\b/, String(guest.vmid))
    .replaceAll(/ovh(\d)/g, (_, n) => nodes[(Number(n) + shift) % nodes.length]!)
    .replace(/before-upgrade|autodaily\d+/, snapshot)
    .replace(/robotoff|builder|diet|wiki-test/, fresh)
    .replace(/backups:backup\/\S+/, (volume) => backupOf(guest.vmid, world) ?? volume);
}

/** The rare states, in which one command follows another: a node is off, was emptied or has newer data, a disk was moved, or a backup job made. */
function whatPresses({ nodes, world }: Simulator, random: SeededRandom): readonly string[] {
  const { backupJobs, guests, ha, jobs } = world.state;
  const afterFailure = [...jobs.values()].flatMap((job) => {
    const guest = guests.get(job.guest);
    if (!guest) return [];
    const [noun, { vmid }] = [nounOf(guest), guest];
    if (!world.node(guest.node).powered) return [`${noun} recover ${vmid} seen:"the panel shows it off"`];
    if (!job.disable || !world.node(job.target).powered) return [];
    const replication = `replication ${random.pick(['enable', 'enable', 'remove', 'renew'])} ${job.id}`;
    return [replication, random.pick([`${noun} migrate ${vmid} target:${job.target}`, `rules fix vmid:${vmid}`])];
  });
  const emptied = nodes.filter((node) => ha.manager.nodeStatus[node] === 'maintenance');
  const oldDisks = [...guests.values()]
    .filter(({ config }) => 'unused0' in config)
    .flatMap(({ kind, vmid }) => [
      `disk remove ${vmid} unused0`,
      `disk attach ${vmid} unused0 instead:${firstDiskOf(kind)}`,
      `disk attach ${vmid} unused0${kind === 'lxc' ? ` path:/mnt/old${random.below(10_000)}` : ''}`,
    ]);
  const jobsFromChat = [...backupJobs.values()]
    .filter(({ comment }) => comment?.startsWith('bascule:'))
    .map(({ id }) => random.pick([`backup remove ${id}`, `backup schedule ${id} schedule:0${1 + random.below(5)}:15`]));
  return [
    ...afterFailure,
    ...oldDisks,
    ...jobsFromChat,
    ...emptied.map((node) => `node ${random.pick(['return', 'return', 'reboot'])} ${node}`),
  ];
}

/** Lines that come closer to losing data than the examples of the help. */
function otherLines(guest: SimulatedGuest, { nodes }: Simulator, random: SeededRandom): readonly string[] {
  const { vmid, running } = guest;
  const keep = `keep:keep-last=${1 + random.below(4)}`;
  return [
    `node drain ${random.pick(nodes)} down:yes`,
    `node update ${random.pick(nodes)} down:yes`,
    `node update ${random.pick(nodes)} move:no down:yes`,
    `backup add${random.pick(['', ` vmid:${vmid}`])} ${keep}`,
    'backup remove backup-nightly',
    `backup retention backup-nightly ${keep}`,
    `rules fix rule:${random.pick(['swap', 'onboot', 'backup', 'replication'])}`,
    `ct create new${random.below(10_000)} ${random.pick(['vmid:100', 'pool:data', 'disk:4,/srv/data=2'])}`,
    `${nounOf(guest)} restore ${vmid}${running ? '' : ' overwrite:yes'} start:yes`,
    moveOfFirstDisk(guest),
  ];
}

function moveOfFirstDisk({ config, kind, vmid }: SimulatedGuest): string {
  const key = firstDiskOf(kind);
  return `disk move ${vmid} ${String(config[key]).startsWith('tank:') ? 'local-zfs' : 'tank'} volume:${key}`;
}
