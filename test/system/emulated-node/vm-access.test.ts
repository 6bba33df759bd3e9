import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { nodeVmsScript } from '../../../adapters/ssh/setup-upkeep.ts';
import { type AgentVm, agentVm } from './agent-vm.ts';
import { machine, NODE, refusal } from './machine.ts';
import { worldOnMachine } from './world.ts';

/** SSH access to VM 200, through a real guest agent. */

const vmid = 200;
let vm: AgentVm;

beforeAll(async () => {
  vm = await agentVm(vmid, '10.10.0.200');
  await vm.sh('mkdir -p /run/sshd; /usr/sbin/sshd');
});
afterAll(() => vm.remove());

test('once root has allowed the VM, the line on the card logs in through the jump host, until the revoke', async () => {
  const key = await machine.sh(`
    printf '%s\\n' 'IdentityFile /root/alice' 'BatchMode yes' 'StrictHostKeyChecking no' 'UserKnownHostsFile /dev/null' > /root/alice.conf
    rm -f /root/alice; ssh-keygen -q -t ed25519 -N '' -f /root/alice; cut -d' ' -f1,2 /root/alice.pub`);
  const logIn = (words: string) => machine.sh(`ssh -n -F /root/alice.conf ${words} 2>&1 || true`);
  const world = await worldOnMachine({ cluster: { house: { ssh: { jump: { node: NODE, host: '127.0.0.1' } } } } });
  onTestFinished(() => world.close());
  vm.mirror(world);
  world.github.change('alice-hub', key.trim());
  const { oscar, nina } = world;

  await oscar.says('ssh grant @alice 200 sudo:yes');
  await oscar.reads('bascule setup node --vms 200 --node ovh2');
  await machine.allowing({}, async () => {
    expect(await machine.sh('sh', { input: nodeVmsScript(['200']) })).toContain('added to vms');
    await oscar.says('ssh grant @alice 200 sudo:yes');
    await nina.clicks('Approve', 'sudo on VM 200');
    await world.becomes('done', 'ssh grant');
    const route = '-J bascule-jump@127.0.0.1 alice-hub@10.10.0.200';
    await oscar.reads('SSH access granted', 'VM 200', `ssh ${route}`);
    expect(await logIn(`${route} sudo -n id -u`)).toMatch(/^0$/m);

    await oscar.says('ssh revoke @alice 200');
    await nina.clicks('Approve', 'remove SSH access');
    await world.becomes('done', 'ssh revoke');
    expect(await logIn(`${route} true`)).toContain('bascule-jump@127.0.0.1: Permission denied');
    expect(await logIn('alice-hub@10.10.0.200 true')).toContain('Permission denied');
  });
});

test('a lock in a VM refuses the login, and new keys end it', async () => {
  const carol = { vmid, mac: vm.mac, user: 'carol', marker: 'bascule:run-1' };
  const key = await vm.sh("ssh-keygen -q -t ed25519 -N '' -f /root/carol; cut -d' ' -f1,2 /root/carol.pub");
  const keys = { ...carol, lines: [`${key.trim()} ${carol.marker}`] };
  const ssh = 'ssh -n -i /root/carol -o BatchMode=yes -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null';
  const logIn = () => vm.sh(`${ssh} carol@127.0.0.1 id -un 2>&1 || true`);
  await machine.allowing({ vms: [vmid] }, async () => {
    await machine.ask('ct.user.ensure', { ...carol, sudo: false });
    await machine.ask('ct.keys.set', keys);
    await machine.ask('ct.user.ensure', { ...carol, sudo: false, lock: true });
    expect(await logIn()).toContain('Permission denied');
    await machine.ask('ct.keys.set', keys);
    expect(await logIn()).toMatch(/^carol\s*$/m);
  });
});

test('an agent that is blocked or gone is named, and one that dies in a change leaves it unknown until the probe', async () => {
  const ensure = { vmid, mac: vm.mac, user: 'bob', marker: 'bascule:run-1', sudo: false };
  await machine.allowing({ vms: [vmid] }, async () => {
    await vm.restartAgent('exec');
    expect((await refusal(machine.ask('ct.users', { vmid }))).why).toContain('does not allow guest-exec');

    await vm.restartAgent();
    await vm.sh('cat > /usr/local/sbin/useradd; chmod +x /usr/local/sbin/useradd', {
      input: '#!/bin/sh\n/usr/sbin/useradd "$@"\nkill -9 $(cat /var/qga.pid)\n',
    });
    expect(await refusal(machine.ask('ct.user.ensure', ensure))).toMatchObject({ sent: 'unknown' });
    expect((await refusal(machine.ask('ct.users', { vmid }))).next).toContain('systemctl start qemu-guest-agent');

    await vm.restartAgent();
    expect(await machine.ask('ct.user.ensure', ensure, { mode: 'probe' })).toMatchObject({ state: 'done' });
  });
});
