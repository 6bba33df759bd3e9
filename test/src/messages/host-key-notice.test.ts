import { expect, test } from 'vitest';
import { openGrantsWorld } from '../../handlers/ssh/access-world.ts';

test('another host key stops all work on that node and raises the alarm once, where alerts go', async () => {
  const { world } = await openGrantsWorld();
  const { simulator, oscar, alice } = world;
  const { node } = world.guest(103)!;
  simulator.sshd(node).changeHostKey();
  simulator.sshd(node).cut();
  await oscar.says('ssh grant person:@alice vmid:103');
  await oscar.reads('another host key than the config expects');
  await alice.reads(`SSH host key CHANGED: ${node}`, 'Nothing is sent to it until this is checked', 'ssh-keygen -lf');
  await oscar.says('ssh grant person:@alice vmid:103 for:2h');
  await world.settled();
  expect(alice.sees().filter((text) => text.includes('host key CHANGED'))).toHaveLength(1);
  expect(simulator.sshCalls.filter((call) => call.node === node)).toEqual([]);
});
