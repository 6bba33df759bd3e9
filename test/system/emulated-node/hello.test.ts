import { expect, test } from 'vitest';
import { nodeProgramSha256, nodeVerbs } from '../../../adapters/ssh/agent/program.ts';
import { machine, NODE, refusal } from './machine.ts';
import { record } from './record.ts';

test('the script of setup node leaves a program that the bot knows, with all its verbs allowed', async () => {
  await record('hello/installed', 'hello', {});
  const hello = await machine.ssh.hello(NODE);
  expect(hello.sha256).toBe(nodeProgramSha256());
  expect(hello.verbs.toSorted()).toEqual(nodeVerbs().toSorted());
});

test('the script changes nothing when it is run again', async () => {
  expect(await machine.sh('sh /root/setup.sh')).toBe('nothing to change\n');
});

test('a verb or a guest that root has not allowed is refused', async () => {
  await machine.allowing({ verbs: ['hello', 'zfs.snapshots'], vmids: ['100-199'] }, async () => {
    expect(await refusal(machine.ask('file.versions', { vmid: 103, path: '/etc' }))).toMatchObject({
      kind: 'forbidden',
    });
    expect(await refusal(machine.ask('zfs.snapshots', { vmid: 200 }))).toMatchObject({ kind: 'forbidden' });
  });
});

test('the machine has no route to anywhere', async () => {
  expect(await machine.sh('ip -4 route show default; ip -6 route show default')).toBe('');
});
