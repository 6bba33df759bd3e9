import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { datasetOf } from '../../../adapters/simulator/cluster/zfs.ts';
import { copyTree, listFolderNames } from '../../../adapters/simulator/disks/tree.ts';
import { FAULT_EXIT_CODES } from '../../../adapters/simulator/node-program/answer.ts';
import { type SimulatedNodeProgram, splitRequestAndArchive } from '../../../adapters/simulator/node-program/index.ts';
import { type AskProgram, keepRunning } from '../../adapters/ssh/agent/running-program.ts';
import { type NodeWorld, openNode } from '../../adapters/ssh/agent/world.ts';
import { git, type ReleasedProgram } from '../released-commits.ts';

/**
 * Puts a released program on a simulated node. It checks every request, and itself answers those that read
 * volumes, over a copy of the simulator's state. The twin does the rest.
 */

const READS_VOLUMES = ['zfs.snapshots', 'file.versions', 'file.stat', 'file.show'];

interface Release {
  readonly node: NodeWorld;
  readonly ask: AskProgram;
  readonly known: readonly string[];
}

/** On ZFS a file has one inode in all its snapshots, and another change time after a write. Here they are copies. */
const INODES_AS_ON_ZFS = `
if (my $look = main->can('look')) {
    no warnings 'redefine';
    *main::look = sub {
        my $seen = $look->(@_);
        @{ $seen->{stat} }[1, 10] = (1, $seen->{stat}[1]) if $seen->{stat} && $main::CALL{verb} eq 'file.versions';
        return $seen;
    };
}
`;

const running = new Map<ReleasedProgram, Release>();

/** The program comes with the harness and the stand-ins of its time. */
function releaseOf(version: ReleasedProgram): Release {
  const started = running.get(version);
  if (started) return started;
  const node = openNode();
  const { commit, text } = version;
  const standIn = (name: string) => git('show', `${commit}:test/adapters/ssh/agent/${name}`);
  node.write('bascule-node', text);
  node.write(
    'harness.pl',
    standIn('harness.pl').replace(/^(?=exit main::main)/m, () => INODES_AS_ON_ZFS),
  );
  for (const name of ['zfs', 'lxc-info', 'pct']) node.write(name, standIn(name));
  node.allow({ v: 1, vmids: [], verbs: ['hello'] });
  const ask = keepRunning(node, join(node.folder, 'harness.pl'));
  const { known } = JSON.parse(ask('{"v":1,"id":"a","verb":"hello","args":{}}').stdout).result;
  running.set(version, { node, ask, known });
  return { node, ask, known };
}

function copyVolumes({ disks, world, node: name }: SimulatedNodeProgram, vmid: number, node: NodeWorld): void {
  const volumes = disks.on(name, vmid).flatMap((disk) => {
    const storage = world.state.storages.get(disk.volume.storage);
    // `zfs list` leaves out a suspended pool.
    if (storage?.type !== 'zfspool' || world.node(name).pools?.get(storage.id) === 'SUSPENDED') return [];
    return { dataset: `${datasetOf(storage)}/${disk.name}`, disk };
  });
  const all = [...volumes, ...disks.copiesOn(name, vmid)].sort((a, b) => (a.dataset < b.dataset ? -1 : 1));
  const mounts = join(node.folder, 'mounts');
  rmSync(mounts, { recursive: true, force: true });
  const copy = (from: string, to: string) => {
    mkdirSync(to, { recursive: true });
    for (const entry of listFolderNames(from, '')) copyTree(from, entry, to, entry);
  };
  const rows = { datasets: '', snapshots: '' };
  for (const { dataset, disk } of all) {
    const mount = join(mounts, dataset);
    copy(disk.live(), mount);
    rows.datasets += `${[dataset, 'filesystem', disk.volume.used, 1, 'yes', mount, 1e9].join('\t')}\n`;
    for (const snapshot of disk.snapshots) {
      copy(disk.version(snapshot), join(mount, '.zfs/snapshot', snapshot.name));
      rows.snapshots += `${[`${dataset}@${snapshot.name}`, snapshot.at, 2 ** 24, 1, snapshot.guid, 0].join('\t')}\n`;
    }
  }
  for (const [file, text] of Object.entries(rows)) node.write(file, text);
}

function copyConfig({ world, node: name }: SimulatedNodeProgram, vmid: number, node: NodeWorld): void {
  const guest = world.guest(vmid);
  rmSync(join(node.folder, `guests/${vmid}.conf`), { force: true });
  if (guest?.kind !== 'lxc' || guest.node !== name) return;
  const { description: _, ...settings } = guest.config;
  const lines = Object.entries(settings).map(([key, value]) => `${key}: ${value}\n`);
  node.guest(vmid, [...lines, ...guest.snapshots.map((snapshot) => `[${snapshot.name}]\n`)].join(''));
  node.write('state', guest.running ? 'RUNNING\n' : 'STOPPED\n');
}

/** Returns what updates the program again. That also happens when the test ends. */
export function installReleased(version: ReleasedProgram, ...agents: SimulatedNodeProgram[]): () => void {
  const { node, ask, known } = releaseOf(version);
  for (const agent of agents)
    agent.answer = async (input) => {
      const { text } = splitRequestAndArchive(input);
      const { verb, args } = JSON.parse(text.toString());
      const { vmids = [], verbs = [], sudo, jump } = agent.config ?? {};
      const isItsOwn = ['hello', ...READS_VOLUMES].includes(verb);
      // Any other verb is forbidden, so that the program only checks the fields.
      node.allow({ v: 1, vmids, sudo, jump, verbs: isItsOwn ? verbs.filter((one) => known.includes(one)) : [] });
      if (isItsOwn && args.vmid) copyConfig(agent, args.vmid, node);
      if (READS_VOLUMES.includes(verb)) copyVolumes(agent, args.vmid, node);
      const answer = ask(text);
      if (isItsOwn || answer.code === FAULT_EXIT_CODES['bad-input']) return answer;
      return Object.getPrototypeOf(agent).answer.call(agent, input);
    };
  const update = () => {
    for (const agent of agents) Reflect.deleteProperty(agent, 'answer');
  };
  onTestFinished(update);
  return update;
}
