import { describe, expect, test } from 'vitest';
import { commands } from '../../handlers/index.ts';
import { sharedOptions } from '../../handlers/options/index.ts';
import { translateShellHabit } from '../../handlers/shell-habits.ts';
import { checkOptions, parseCommandText } from '../../src/commands/parse.ts';
import { makeRegistry } from '../../src/commands/registry.ts';
import { resolved } from '../support/commands/resolve-line.ts';

const words = (text: string) => text.split(' ');
const registry = makeRegistry(commands, ['off'], sharedOptions);

// biome-ignore format: this is a table
const same: Readonly<Record<string, string>> = {
  'pct list': 'ct list',
  'sudo pct list': 'ct list',
  '/usr/sbin/pct list': 'ct list',
  'PCT list': 'ct list',
  'pct status 103': 'ct show vmid:103',
  'pct config 103': 'ct show vmid:103',
  'pct start 103': 'ct start vmid:103',
  'pct shutdown 103': 'ct shutdown vmid:103',
  'pct stop 103': 'ct stop vmid:103',
  'pct reboot 103': 'ct reboot vmid:103',
  'qm destroy 200': 'vm destroy vmid:200',
  'qm reset 200': 'vm reboot vmid:200 force:yes',
  'qm clone 200 210 --full --name trial': 'clone vmid:200 newid:210 hostname:trial',
  'qm set 200 --name builder': 'vm rename vmid:200 hostname:builder',
  'pct destroy 103': 'ct destroy vmid:103',
  'pct migrate 102 ovh2': 'ct migrate vmid:102 target:ovh2',
  'pct migrate 102 ovh2 --restart': 'ct migrate vmid:102 target:ovh2',
  'qm migrate 200 ovh2 --online': 'vm migrate vmid:200 target:ovh2',
  'ha-manager migrate ct:103 ovh2': 'ct migrate vmid:103 target:ovh2',
  'ha-manager crm-command relocate vm:200 ovh2': 'vm migrate vmid:200 target:ovh2',
  'qm migrate 200 ovh2 --online --with-local-disks': 'vm migrate vmid:200 target:ovh2',
  'ha-manager add ct:103': 'ha add vmid:103',
  'ha-manager remove vm:200': 'ha remove vmid:200',
  'ha-manager set ct:103 --state stopped': 'ha set vmid:103 state:stopped',
  'pct resize 103 rootfs +5G': 'ct resize vmid:103 volume:rootfs disk:"+5G"',
  'qm resize 200 scsi0 50G': 'vm resize vmid:200 volume:scsi0 disk:"50G"',
  'qm disk resize 200 scsi0 +5G': 'vm resize vmid:200 volume:scsi0 disk:"+5G"',
  'pct set 103 --memory 2048': 'ct resize vmid:103 memory:2048',
  'pct set 103 --memory=2048': 'ct resize vmid:103 memory:2048',
  'pct set 103 --memory 2048 --swap 512': 'ct resize vmid:103 memory:2048 swap:512',
  'sudo qm set 200 --balloon 0 -numa --cpu=host': 'set vmid:200 balloon:0 numa:yes cpu:host',
  'pct set 103 --delete nameserver,cpulimit': 'set vmid:103 nameserver:default cpulimit:default',
  'qm set 200 --ipconfig1 ip=10.1.0.9/24,gw=10.1.0.1': 'set vmid:200 card:net1 address:10.1.0.9/24 gateway:10.1.0.1',
  'qm set 200 --net0 virtio,bridge=vmbr1,tag=20': 'set vmid:200 card:net0,virtio bridge:vmbr1 vlan:20 firewall:default rate:default',
  'qm set 200 --sata1 file=none,media=cdrom': 'set vmid:200 cdrom:sata1=none',
  'qm set 200 --ide0 nas:iso/a.iso,media=cdrom': 'set vmid:200 cdrom:ide0=nas:iso/a.iso',
  'qm set 200 --cdrom none': 'set vmid:200 cdrom:ide2=none',
  'qm set 200 -cores 4': 'vm resize vmid:200 cores:4',
  'pct set 103 --hostname diet': 'ct rename vmid:103 hostname:diet',
  'pct restore 103': 'ct restore vmid:103',
  'pct restore 103 backups:backup/x.tar.zst': 'ct restore vmid:103 from:"backups:backup/x.tar.zst"',
  'qmrestore backups:backup/x.vma.zst 200': 'vm restore from:"backups:backup/x.vma.zst" vmid:200',
  'vzdump 103 --storage backups --mode snapshot': 'backup run vmid:103 storage:backups',
  'ct backup 103': 'backup run vmid:103',
  'pvesm status': 'storage space',
  'df -h': 'storage space',
  'ls': 'list',
  'ls ovh1': 'list node:ovh1',
  'pvesh get /cluster/backup': 'backup jobs',
  'pvenode task list': 'task list',
  'pvenode task list --errors': 'task list failed:yes',
  'pvesh get /cluster/tasks': 'task list',
  'qm list': 'vm list',
  'qm stop 200': 'vm stop vmid:200',
  'qm config 200': 'vm show vmid:200',
  'ct 103': 'ct show vmid:103',
  'vm 200': 'vm show vmid:200',
  'ct 103 start': 'ct start vmid:103',
  'ct ls': 'ct list',
  'ct': 'ct list',
  'ct config 103': 'ct show vmid:103',
  'nodes': 'node list',
  'node ovh1': 'node show node:ovh1',
  'pvecm status': 'quorum',
  'pvecm nodes': 'node list',
  'pvesr list': 'replication list',
  'pvesr status': 'replication list',
  'pvesr disable 103-0': 'replication disable job:103-0',
  'pvesr enable 103-0': 'replication enable job:103-0',
  'pvesr schedule-now 103-0': 'replication run job:103-0',
  'pvesr delete 103-0': 'replication remove job:103-0',
  'pvesr create-local-job 103-0 ovh3': 'replication add vmid:103 target:ovh3',
  'pvesr create-local-job 103-0 ovh3 --schedule */15': 'replication add vmid:103 target:ovh3 schedule:"*/15"',
  'pct snapshot 103 before-upgrade': 'snapshot create vmid:103 snapshot:before-upgrade',
  'pct listsnapshot 103': 'snapshot list vmid:103',
  'pct delsnapshot 103 before-upgrade': 'snapshot delete vmid:103 snapshot:before-upgrade',
  'pct rollback 103 before-upgrade': 'snapshot rollback vmid:103 snapshot:before-upgrade start:no',
  'pct rollback 103 before-upgrade --start 1': 'snapshot rollback vmid:103 snapshot:before-upgrade start:yes',
  'qm snapshot 200 v2': 'snapshot create vmid:200 snapshot:v2',
  'qm snapshot 200 v2 --vmstate 0': 'snapshot create vmid:200 snapshot:v2',
  'zfs status': 'system show system:storage',
  'pvs': 'system show system:san',
  'vgs': 'system show system:san',
  'lvs': 'system show system:san',
  'lvs -a': 'system show system:san',
  'qm rollback 200 v2': 'snapshot rollback vmid:200 snapshot:v2 start:no',
  'ct snapshot 103 v2': 'snapshot create vmid:103 snapshot:v2',
  'vzdump 103': 'backup run vmid:103',
  'pveversion': 'cluster status',
  'pveversion -v': 'cluster status',
  'ha-manager status': 'ha list',
  'cancel r-7f3': 'run cancel id:r-7f3',
};

describe('habits', () => {
  test.each(Object.entries(same))('%s becomes %s', (typed, ours) => {
    expect(translateShellHabit(words(typed))).toEqual({ text: ours });
  });

  test('every translation is a command that our own parser takes as it is', () => {
    for (const ours of Object.values(same)) {
      const parsed = parseCommandText(ours, registry, () => undefined, '/pve ');
      expect(() => checkOptions(parsed, '/pve '), ours).not.toThrow();
    }
  });

  test.each([
    'pct create',
    'pct create 112 local:vztmpl/debian.tar.zst',
    'pct enter 103',
    'pct exec 103 -- ls',
    'pct migrate 103',
    'qm create 300',
    'qm destroy 200 --purge',
    'pct',
    'zfs list',
    'zpool list',
    'pvesh get /nodes',
    'pvecm expected 1',
    'ha-manager crm-command node-maintenance enable ovh2',
    'approve r-1',
    'pvesr frobnicate',
  ])('%s is answered with a hint', (typed) => {
    const answer = translateShellHabit(words(typed));
    expect(answer).toHaveProperty('hint');
    expect(answer).not.toHaveProperty('text');
  });

  test.each([
    ['pct migrate 103', '= migrate vmid:103'],
    ['ha-manager add vm:200 --state started', 'ha add vmid:200 [--state] [started]'],
    ['vzdump 103 --all', 'backup run vmid:103 [--all]'],
    ['evacuate ovh2', '= node drain node:ovh2'],
    ['poweroff 103', '= shutdown vmid:103'],
    ['move 103 ovh3', '= migrate vmid:103 target:ovh3'],
  ])('%s is answered with the command and what was typed', (typed, line) => {
    expect(translateShellHabit(words(typed)) ?? {}).not.toHaveProperty('text');
    expect(resolved(typed).split(' | ')).toContain(line);
  });

  test.each([
    ['pvesh create /nodes/ovh1/lxc/103/migrate', /reboot|shutdown|drain/],
    ['pct set 103 --tags web', /hostname:/],
    ['ha-manager set ct:103 --failback 0', /state:/],
    ['ha-manager crm-command node-maintenance disable ovh2', /shutdown|reboot|node:ovh2/],
  ])('%s is not answered with a line that does something else', (typed, other) => {
    const answer = translateShellHabit(words(typed));
    expect(answer).toHaveProperty('hint');
    expect(JSON.stringify(answer)).not.toMatch(other);
  });

  test.each([
    'pct stop 103 --skiplock',
    'pct destroy 103 --purge',
    'pct shutdown 103 --forceStop 1',
    'pct list --full',
    'pvesr delete 103-0 --force',
    'qm stop 200 201',
    'pct snapshot 103 v2 --description x',
    'qm snapshot 200 v2 --vmstate 1',
    'pct delsnapshot 103 v2 --force 1',
    'pct rollback 103 v2 --start maybe',
    'pct rollback 103',
    'pct listsnapshot',
  ])('%s is not translated with an option dropped', (typed) => {
    expect(translateShellHabit(words(typed))).toHaveProperty('hint');
  });

  test.each([
    'pct stop 103;reboot',
    'pct stop vmid:103',
    'pct stop "103',
    'pct stop --all',
    'pvesr disable 103-0,110-0',
    'cancel a:b',
    'pct snapshot 103 v2;reboot',
    'pct rollback 103 snapshot:v2',
  ])('%s smuggles nothing into a command', (typed) => {
    expect(translateShellHabit(words(typed)) ?? {}).not.toHaveProperty('text');
  });

  test.each([
    '',
    'quorum',
    'constructor',
    '__proto__',
    'ct frobnicate',
    'hello world',
    'ct create',
    'nodes please',
    'ct 103 constructor',
  ])("%j is nobody's habit", (typed) => {
    expect(translateShellHabit(words(typed))).toBeUndefined();
  });

  test('no habit hides a command of ours', () => {
    for (const command of commands) {
      const parsed = parseCommandText(command.examples[0]!, registry, () => ({ text: 'help' }), '/pve ');
      expect(parsed.command.name).toBe(command.name);
    }
  });
});
