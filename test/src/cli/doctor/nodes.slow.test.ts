import { expect, test } from 'vitest';
import { nodeChecks } from '../../../../src/cli/doctor/nodes.ts';
import { openCheckedCluster } from './examined-site.ts';

test('doctor names the VMs that a node does not allow, with the line for exactly those', async () => {
  const { simulator, linesOf } = await openCheckedCluster();
  const { node } = simulator.world.state.guests.get(200)!;
  const { host, port, hostKey } = simulator.ssh(node);
  const shell = { key: simulator.sshKey, nodes: { [node]: { host, port, hostKeys: [hostKey] } } };
  const offLines = async () => (await linesOf(nodeChecks, { shell })).filter((line) => line.startsWith('OFF'));
  expect(await offLines()).toEqual([expect.stringMatching(/root in them → bascule setup node --vms 200 --node all$/)]);
  simulator.allowVms('200');
  expect(await offLines()).toEqual([]);
});
