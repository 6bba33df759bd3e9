import { nowInSeconds } from '../../../../adapters/simulator/cluster/clock.ts';
import type { GuestSpec } from '../../../../adapters/simulator/cluster/types.ts';
import { DEMO_SCRIPTS } from '../../../../adapters/simulator/demo-scripts.ts';
import { demoWorld, type Simulator } from '../../../../adapters/simulator/index.ts';
import { setCephDisk } from '../../../../adapters/simulator/systems/ceph.ts';
import { DAY, HOUR } from '../../../../src/core/basics/time-units.ts';
import type { Site } from './sites.ts';

/** The demo's cluster after a long time without care. Its lines meet the dangers that healthy guests never have. */

const DEMO = demoWorld('9.2');
const { file, summary } = DEMO_SCRIPTS['prune-logs'];
const SEEN = 'seen:"its lights are dark and I pulled the plug"';

const GUESTS: readonly Omit<GuestSpec, 'node'>[] = [
  { vmid: 130, name: 'never-backed-up' },
  { vmid: 131, name: 'one-old-backup' },
  { vmid: 132, name: 'damaged-backup' },
  { vmid: 134, name: 'disk-left-out' },
  { vmid: 135, name: 'failed-over' },
  { vmid: 136, name: 'hanging-rollback' },
  {
    vmid: 137,
    name: 'privileged',
    running: true,
    tags: 'terraform',
    config: { unprivileged: 0, description: 'Old\n' },
  },
  { vmid: 230, name: 'swapped-disk', kind: 'qemu' },
  { vmid: 231, name: 'pending', kind: 'qemu', running: true, config: { agent: '1' }, pending: { cores: 2 } },
];

export const NEGLECTED: Site = {
  name: 'neglected',
  simulator: {
    pbs: true,
    world: {
      ...DEMO,
      ceph: true,
      guests: [...DEMO.guests!, ...GUESTS.map((guest) => ({ node: 'ovh1', running: false, ...guest }))],
      replication: [
        ...DEMO.replication!,
        { id: '102-0', target: 'ovh2' },
        { id: '104-1', target: 'ovh3', disable: true },
        { id: '135-0', target: 'ovh3', disable: true },
      ],
    },
  },
  people: ['alice', 'oscar', 'nina'],
  cluster: {},
  scripts: {
    wipe: { file, summary, guests: [137], risk: 'destructive' },
    tidy: { file, summary, nodes: 'all' },
  },
  words: {},
  stage: neglect,
  past: { swap: 'disk attach 230 volume:unused0 instead:scsi0' },
  fails: 'ovh2',
  // Where a danger has several causes, each has its line.
  lines: {
    healthy: [
      ...[130, 131, 132, 134, 135].map((vmid) => `ct destroy ${vmid}`),
      'vm destroy 230',
      'backup delete vmid:131 volume:{old}',
      'backup delete vmid:134 volume:{newest}',
      'ct restore vmid:132 from:{damaged}',
      'ct restore vmid:134 from:latest',
      'ct restore vmid:135 from:latest overwrite:yes',
      'replication enable 135-0',
      'replication remove 135-0',
      'ct migrate 135 ovh3',
      'task stop id:{task}',
      'disk remove 230',
      'node reboot ovh4 down:yes',
      'script wipe 137',
      'script tidy ovh1',
      // These meet serious dangers.
      'ha set vmid:103 state:stopped',
      'ha set vmid:103 state:ignored',
      'set 137 notes:none firewall:yes nameserver:10.1.0.53 cpulimit:0.01',
      'set 102 onboot:no network:no',
      'set 231 agent:no cpu:host startup:up=3600',
      'vm reboot 231',
      'ct resize 120 memory:63G',
      'ssh grant person:@vera vmid:137 sudo:yes',
      'ssh grant person:@vera vmid:130 stopped:wait',
    ],
    outage: [`ct recover 104 target:ovh3 ${SEEN}`, 'ha add vmid:102 nodes:ovh2,ovh1'],
  },
};

function neglect(simulator: Simulator): Record<string, string> {
  const { world, backups, disks, tasks } = simulator;
  const now = nowInSeconds(world.clock);
  setCephDisk(world, 'full');
  addSecondDisk(simulator, 230, 'unused0');
  addSecondDisk(simulator, 134, 'mp0', ',mp=/srv,size=8G');

  // The last run of the job to ovh3 broke off between the two disks.
  addSecondDisk(simulator, 104, 'mp0', ',mp=/srv,backup=1,size=120G');
  for (const [index, disk] of disks.on('ovh3', 104).entries()) {
    const at = now - (index + 1) * DAY;
    disk.drop(({ by }) => by === 'job');
    disk.add(`__replicate_104-1_${at}__`, at, 'job');
  }

  // After a failover, a job has never run from the guest's new node.
  world.node('ovh1').replication.delete('135-0');
  backups.add(135, { at: now - HOUR });

  const damaged = backups.add(132, { storage: 'pbs', at: now - HOUR });
  damaged.verification = {
    state: 'failed',
    upid: 'UPID:pbs:00000001:00000001:00000001:6B470000:verify:main:root@pam:',
  };
  backups.add(134, { at: now - DAY });
  world.guest(136)!.lock = 'rollback';
  return {
    old: backups.add(131, { at: now - 2 * DAY }).volid,
    damaged: damaged.volid,
    newest: backups.add(134, { at: now - HOUR }).volid,
    task: tasks.start({ node: 'ovh1', type: 'vzrollback', id: '136' }, () => new Promise(() => {})),
  };
}

/** The nodes with a replica of the guest get the disk too. */
export function addSecondDisk({ world }: Simulator, vmid: number, key: string, options = ''): void {
  for (const first of world.volumes.filter((volume) => volume.vmid === vmid && volume.content !== 'backup')) {
    const volid = first.volid.replace(/\d+$/, '1');
    world.volumes.push({ ...first, volid });
    world.guest(vmid)!.config[key] = volid + options;
  }
}
