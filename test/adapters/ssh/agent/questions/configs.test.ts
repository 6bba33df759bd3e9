import { expect, test } from 'vitest';
import { copyDescription } from '../../../../../handlers/guest/restore/copy-notes.ts';
import { nodeWith } from '../storage-node.ts';

/** The configs are written as pve-container 6 and qemu-server 9 read them. */

const MEMBERS = '/etc/pve/.members';
const QUORATE = { [MEMBERS]: '{"nodename":"a","cluster":{"name":"off","quorate":1}}' };
const card = (ip: string) => `name=eth0,bridge=vmbr0,hwaddr=BC:24:11:00:00:01,ip=${ip}/24`;

const configsAmong = (files: Record<string, string>) => nodeWith({ ...QUORATE, ...files })('configs');

test('the guests of all nodes are told with what is pending, without snapshots, notes or secrets', async () => {
  const notes = copyDescription({ type: 'qemu', vmid: 110, name: 'db' }, '12 Jan 02:00', 'olga');
  const copyNotes = notes.replaceAll(':', '%3A').replaceAll('\n', '\n#');
  const answer = await configsAmong({
    '/etc/pve/nodes/a/lxc/101.conf': `#Made for olga by Bascule%3A secret
#net3: secret
hostname: web
net0: ${card('10.0.0.1')}  
net1: ${card('10.0.1.1')}
onboot: 1
lxc.environment: KEY=secret

[before]
net0: ${card('10.0.0.9')}
net2: ${card('10.0.2.9')}

[pve:pending]
delete: !net1,swap
net0: ${card('10.0.0.2')}
`,
    '/etc/pve/nodes/a/lxc/103.conf': '',
    '/etc/pve/nodes/a/lxc/103.conf.tmp.77': 'hostname: half\n',
    '/etc/pve/nodes/b/qemu-server/102.conf': `#secret
#Made for olga by Bascule
#${copyNotes}
cipassword: secret
ipconfig0: ip=10.0.0.3/24
name: db
net0: virtio=BC:24:11:00:00:02,bridge=vmbr0
sshkeys: secret

[PENDING]
onboot: 1

[special:cloudinit]
ipconfig0: ip=10.0.0.8/24
`,
  });
  const vm = { ipconfig0: 'ip=10.0.0.3/24', name: 'db', net0: 'virtio=BC:24:11:00:00:02,bridge=vmbr0' };
  expect(answer.facts.guests).toEqual([
    {
      vmid: 101,
      type: 'lxc',
      ours: true,
      now: { hostname: 'web', net0: card('10.0.0.1'), net1: card('10.0.1.1'), onboot: '1' },
      next: { hostname: 'web', net0: card('10.0.0.2'), onboot: '1' },
    },
    { vmid: 103, type: 'lxc', ours: false, now: {} },
    { vmid: 102, type: 'qemu', ours: false, copyOf: 110, now: vm, next: { ...vm, onboot: '1' } },
  ]);
});

test('a guest that the node does not allow is left out, and so is a config that Proxmox might read otherwise', async () => {
  const answer = await configsAmong({
    '/etc/pve/nodes/a/lxc/101.conf': `[no section]\nnet0: ${card('10.0.0.1')}\n`,
    '/etc/pve/nodes/a/lxc/102.conf': `net0: ${'x'.repeat(2000)}\n`,
    '/etc/pve/nodes/a/lxc/103.conf': 'hostname: \u001b[31m\n',
    '/etc/pve/nodes/a/lxc/104.conf': 'hostname: plain\n',
    '/etc/pve/nodes/a/lxc/999.conf': 'hostname: private\n',
  });
  expect(answer.facts.guests).toMatchObject([{ vmid: 104 }]);
});

test('the answer ends before its limit', async () => {
  const files = [101, 102, 103].map((vmid) => [`/etc/pve/nodes/a/lxc/${vmid}.conf`, `net0: ${'x'.repeat(400)}\n`]);
  const { facts } = await nodeWith({ ...QUORATE, ...Object.fromEntries(files) }, { configsBytes: 1000 })('configs');
  expect(facts.guests).toHaveLength(2);
});

test('a node without quorum or cluster file system tells nothing, and one outside a cluster tells its own', async () => {
  const guest = { '/etc/pve/nodes/a/lxc/101.conf': 'hostname: web\n' };
  const answers = await Promise.all([
    configsAmong({ ...guest, [MEMBERS]: '{"nodename":"a","cluster":{"quorate":0}}' }),
    nodeWith(guest)('configs'),
    configsAmong({ ...guest, [MEMBERS]: '{"nodename":"a","version":0}' }),
  ]);
  expect(answers).toMatchObject([{ state: 'failed' }, { state: 'failed' }, { facts: { guests: [{ vmid: 101 }] } }]);
});
