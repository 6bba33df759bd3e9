import { chmodSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'vitest';
import { simulatedScriptsOf } from '../../../../adapters/simulator/node-program/site-scripts.ts';
import { containerServicesOf } from '../../../../adapters/simulator/systems/services.ts';
import { webStateOf } from '../../../../adapters/simulator/systems/web.ts';
import { recording } from './recordings.ts';
import { openTwin } from './twin.ts';

/** The simulator's twin of the node program goes through the stories of test/system/emulated-node, and says what the real one said. */

test('a grant, from the account to its removal', async () => {
  const vmid = 700;
  const { says, saysOf, put, simulator, world } = await openTwin({ vmid });
  const inside = (path: string) => join(simulator.files(vmid), path);
  const read = recording('accounts/ensure').programs.find(({ args }) => args.includes('/etc/passwd'))!;
  const linesOf = (fields: number) => read.out!.split('\n').filter((line) => line.split(':').length === fields);
  for (const [file, fields] of Object.entries({ passwd: 7, shadow: 9, group: 4 }))
    put(vmid, `etc/${file}`, `${linesOf(fields).join('\n')}\n`);
  put(vmid, 'home/olga/.profile', '');
  rmSync(inside('root/.ssh'), { recursive: true, force: true });

  for (const call of ['ensure', 'ensure-probe', 'keys', 'users']) await says(`accounts/${call}`);
  chmodSync(inside('home/alice'), 0o777);
  await says('accounts/keys-open-home');
  rmSync(inside('home/alice/.ssh/authorized_keys'));
  symlinkSync('/etc/shadow', inside('home/alice/.ssh/authorized_keys'));
  for (const call of ['keys-link', 'remove', 'ensure-foreign', 'remove-system', 'ensure-group'])
    await says(`accounts/${call}`);
  rmSync(inside('etc/sudoers.d'), { recursive: true });
  await saysOf('accounts/login', ({ login }) => login);
  await says('accounts/prepare');
  world.guest(vmid)!.running = false;
  await says('accounts/users-stopped');
});

test('a script and the ports of a container', async () => {
  const { says, agent } = await openTwin({ vmid: 700 });
  for (const call of ['run', 'again', 'probe']) await says(`script/${call}`);
  agent.listens = () => [22];
  for (const call of ['open', 'missing']) await says(`ports/${call}`);
});

test('a script of the site, and units', async () => {
  const vmid = 712;
  const { says, saysOf, world } = await openTwin({ vmid });
  const output = recording('site-script/run').answer.result.output.text;
  simulatedScriptsOf(world).set('greet', () => ({ output }));
  for (const call of ['run', 'probe', 'again']) await says(`site-script/${call}`, 'seconds');
  containerServicesOf(world.guest(vmid)!).units.set('dying', 'looping').set('missing', 'missing');
  for (const call of ['restart-steady', 'restart-missing']) await says(`unit/${call}`);
  await saysOf('unit/restart-dying', ({ active }) => active);
  await says('unit/log', 'text', 'bytes');
});

test('the jump account, the set-up and the logins of the node', async () => {
  const { says, saysOf, agent } = await openTwin();
  for (const call of ['set', 'keys']) await says(`jump/${call}`);

  await says('setup/sound', 'sha256', 'fingerprint');
  agent.setup.files['sshd'] = 'writable';
  await says('setup/writable', 'sha256', 'fingerprint');

  Object.assign(agent.logins, { outside: 'password', sudo: ['olga'] });
  await saysOf('logins/passwords', ({ outside, sudo }) => ({ outside, sudo }));
});

test('a web site, from its name to its removal', async () => {
  const vmid = 701;
  const live = 'etc/letsencrypt/live/bascule-wiki.example.org';
  const config = { net0: 'name=eth0,bridge=vmbr0,ip=10.1.0.117/24' };
  const { says, put, simulator, agent, world } = await openTwin({ vmid, config });
  const remove = (path: string) => rmSync(join(simulator.files(vmid), path), { recursive: true, force: true });
  for (const path of ['etc/nginx', 'usr/bin/certbot', 'usr/local/bin/certbot']) remove(path);
  put(vmid, 'etc/nginx/nginx.conf', 'http { include /etc/nginx/conf.d/*.conf; }\n');
  put(vmid, 'etc/nginx/conf.d/behind.conf', 'server { listen 8080; }\n');
  agent.outside.open = (_address, port) => port === 8080;

  world.node(agent.node).ip = '10.0.2.15';
  for (const call of [
    'reach',
    'reach-nothing',
    'site-of-node',
    'site',
    'site-no-certificate',
    'certificate-no-certbot',
  ])
    await says(`proxy/${call}`);
  put(vmid, `${live}/fullchain.pem`, '');
  for (const call of ['site-https', 'sites']) await says(`proxy/${call}`);
  const dates = ['starts', 'ends', 'fileEnds'];
  await says('sites/served', ...dates);
  agent.outside.open = () => false;
  await says('sites/guest-refuses', ...dates);

  put(vmid, 'etc/nginx/conf.d/behind.conf', 'server {\n');
  await says('proxy/sites-invalid');
  remove('etc/nginx/conf.d/behind.conf');
  webStateOf(world).nginxRuns = false;
  await says('sites/stopped', ...dates);
  await says('proxy/remove');
});

test('a cluster that loses a link, a node and its quorum, and the guest of that node', async () => {
  const vmid = 706;
  const { config } = recording('guest/lost').answer.result;
  const { says, simulator, agent } = await openTwin({ vmid, node: 'ovh1', config });
  // The real ovh1 runs no client of the QDevice, so its flags differ.
  await says('quorum/healthy', 'qdevice');
  simulator.switchLink('ovh1', 1, false);
  await says('quorum/link-cut', 'qdevice');
  await says('guest/lost-member');
  await says('guest/adopt-member');

  await simulator.unplug('ovh1');
  await says('quorum/node-lost');
  await says('guest/lost');
  agent.answering.add('10.0.0.1').add('10.0.0.76');
  await says('guest/adopt-node-answers');
  agent.answering.delete('10.0.0.1');
  await says('guest/adopt-guest-answers');
  agent.answering.clear();
  await says('guest/adopt');

  simulator.setQdevice(false);
  await says('quorum/lost');
  await says('guest/adopt-no-quorum');
});

test('the unfinished receive of a guest that has come to this node', async () => {
  const { says, world, agent } = await openTwin({ vmid: 722 });
  world.receives.waiting = [{ node: agent.node, vmid: 722, volid: 'local-zfs:subvol-722-disk-0', cutAt: Date.now() }];
  for (const call of ['dataset', 'end-none', 'end-dataset', 'none']) await says(`receives/${call}`);
});
