import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { startSimulator } from '../../../adapters/simulator/index.ts';
import { nodeProgramSha256 } from '../../../adapters/ssh/agent/program.ts';
import { sshOf } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

async function openTwoClusters() {
  const lab = await startSimulator({ pve: '8.4', taskMs: 20, ssh: { programSha256: nodeProgramSha256() } });
  onTestFinished(() => lab.close());
  const token = lab.token('bascule@pve!operate');
  const others = { lab: { urls: lab.urls, token, fingerprints: [lab.fingerprint], shell: sshOf(lab) } };
  const world = await openTestWorld({ ssh: true, automations: [], others });
  return { lab, world };
}

test('access to a VM of the second cluster ends while the first is silent, and the card names what it could not search', async () => {
  const { lab, world } = await openTwoClusters();
  lab.allowVms('200');
  const vm = lab.world.guest(200)!;
  vm.config.agent = '1';
  const accounts = () => readFileSync(join(lab.disks.root(vm).change(), 'etc/passwd'), 'utf8');

  await world.alice.says('ssh grant @oscar 200 cluster:lab');
  await world.nina.clicks('Approve');
  await world.becomes('done');
  expect(accounts()).toContain('oscar-hub:');

  for (const node of world.simulator.nodes) await world.simulator.unplug(node);
  await world.alice.says('person remove @oscar cluster:lab');
  await world.nina.clicks('Approve');
  await world.alice.reads('Access removed, NOT checked everywhere', 'Could not be read: the guests of off.');
  expect(accounts()).not.toContain('oscar-hub:');
});

test('a stopped guest of the other cluster that may hold old keys is named with its cluster', async () => {
  const { lab, world } = await openTwoClusters();
  for (const line of ['ssh grant @oscar 117 cluster:lab', 'ssh revoke @oscar 117 cluster:lab']) {
    world.clock.passes(1000);
    await world.alice.says(line);
    await world.nina.clicks('Approve', (await world.becomes('waiting')).id);
    await world.becomes('done');
  }
  lab.world.guest(117)!.running = false;
  lab.world.reports.catchUp();

  world.clock.passes(1000);
  await world.alice.says('person remove @oscar cluster:off');
  await world.nina.clicks('Approve', (await world.becomes('waiting')).id);
  await world.alice.reads('Access removed, NOT checked everywhere', 'Not checked: CT 117 wiki of lab.');
});
