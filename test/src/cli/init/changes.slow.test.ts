import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { openStore } from '../../../../adapters/store/index.ts';
import { MONITORING_VERBS, VERB_NAMES } from '../../../../src/core/verbs/index.ts';
import { openFirstInit } from './first-init.ts';

test('init --changes lets a read-only bot change things, and init --ssh adds its account on the nodes', async () => {
  const { simulator, folder, put, read, config, start, init, address } = await openFirstInit();
  const first = init('--pve-address', address(), '--fingerprint', simulator.fingerprint);
  await first.answers('How much may the bot do?', '');
  await first.answers('Run it as root on', 'no');
  await first.answers('Paste the last line', simulator.token('bascule@pve!watch'));
  await first.answers('Chat wakes nobody at night.', '');
  expect(await first.ended).toBe(0);
  expect(config()).toContain('readonly: true');

  const changes = init('--changes');
  await changes.answers('Take these?', '');
  await changes.answers('Run it as root on', 'no');
  await changes.answers('Paste the last line', simulator.token('bascule@pve!operate'));
  await changes.sees('People may now ask for changes on off.');
  await changes.answers('Who else may approve changes?', 'Oscar');
  await changes.answers('Should admins confirm their own changes', '');
  await changes.answers('Test the backups at night?', '');
  await changes.answers('Set up a second factor for alice now?', 'n');
  await changes.sees('pveum user token remove bascule@pve watch');
  await changes.answers('Run it as root on', 'no');
  await changes.sees('it STILL WORKS');
  expect(await changes.ended).toBe(0);
  expect(config()).toContain('readonly: false');
  expect(read('bascule.env')).toContain(simulator.token('bascule@pve!operate'));

  put('bascule_ed25519', simulator.sshKey);
  const ssh = init('--ssh');
  await ssh.answers('Through which node do people log in to guests?', '');
  await ssh.answers('Which of these do you allow?', 'none');
  await ssh.answers('Run it as root on', 'no');
  const lines = simulator.nodes.map((node) => {
    const { host, port, hostKey } = simulator.ssh(node);
    return `${node} ${host}:${port} ${hostKey}`;
  });
  await ssh.answers('Paste the lines with SHA256', lines.slice(1).join('\n'));
  await ssh.sees('ovh1: no line yet');
  await ssh.answers('Paste the lines with SHA256', lines[0]!);
  await ssh.sees('The bot can log in to ovh1, ovh2, ovh3, ovh4.');
  await ssh.answers('Run it as root on', 'no');
  expect(await ssh.ended, ssh.said()).toBe(0);
  expect(read('bascule-node.sh')).toMatch(/"scripts": \[\s+"[0-9a-f]{64}"/);
  expect(readdirSync(folder).filter((name) => name.includes('.old'))).toEqual(['bascule.yaml.old']);

  const running = await openStore({ file: join(folder, 'var/bascule.sqlite') });
  onTestFinished(() => running.close());
  const beside = start();
  await beside.answers('What do you want to change?', 'colleague');
  await beside.answers('Name of the colleague', 'oscar');
  await beside.sees('Oscar is listed already.');
  await beside.answers('Run it as root on', 'no');
  await beside.sees('The bot runs already, with the config as it was');
  expect(await beside.ended).toBe(1);
});

test('the nodes of a watching bot allow only monitoring, and init --changes offers to widen that', async () => {
  const { simulator, put, read, init, address } = await openFirstInit();
  const verbs = () => JSON.parse(/"verbs": (\[.*?\])/s.exec(read('bascule-node-installer.sh'))![1]!);
  const hostKeys = simulator.nodes.map((node) => {
    simulator.nodeProgram(node).config!.verbs = [...MONITORING_VERBS];
    const { host, port, hostKey } = simulator.ssh(node);
    return `${node} ${host}:${port} ${hostKey}`;
  });
  put('bascule_ed25519', simulator.sshKey);
  const first = init('--pve-address', address(), '--fingerprint', simulator.fingerprint, '--ssh');
  await first.answers('How much may the bot do?', '');
  await first.answers('Run it as root on', 'no');
  await first.answers('Paste the last line', simulator.token('bascule@pve!watch'));
  await first.answers('Chat wakes nobody at night.', '');
  await first.answers('Through which node do people log in to guests?', '');
  await first.answers('Run it as root on', 'no');
  await first.answers('Paste the lines with SHA256', hostKeys.join('\n'));
  expect(await first.ended, first.said()).toBe(0);
  expect(first.said()).not.toMatch(/be root in|WARN +node/);
  expect(verbs()).toEqual(MONITORING_VERBS);

  const changes = init('--changes');
  await changes.answers('Take these?', '');
  await changes.answers('Run it as root on', 'no');
  await changes.answers('Paste the last line', simulator.token('bascule@pve!operate'));
  await changes.answers('Who else may approve changes?', 'Oscar');
  await changes.answers('Should admins confirm their own changes', '');
  await changes.answers('Which of these do you allow?', 'none');
  await changes.sees('be root in all unprivileged containers');
  await changes.answers('Run it as root on ovh1, ovh2, ovh3, ovh4?', 'no');
  await changes.sees('To widen the rights');
  await changes.answers('Test the backups at night?', '');
  await changes.answers('Set up a second factor for alice now?', 'n');
  await changes.answers('Run it as root on', 'no');
  await changes.sees('the node allows only monitoring');
  expect(await changes.ended).toBe(0);
  expect(verbs()).toEqual(VERB_NAMES);
});
