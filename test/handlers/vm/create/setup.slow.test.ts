import { join } from 'node:path';
import { expect, test } from 'vitest';
import { DEMO_VM_SETTINGS, demoWorld, withVmSources } from '../../../../adapters/simulator/index.ts';
import { simulatedScriptsOf } from '../../../../adapters/simulator/node-program/site-scripts.ts';
import { wantedAllowances } from '../../../../src/config/wanted-allowances.ts';
import type { World } from '../../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';

let world: World;

const file = join(import.meta.dirname, '../../../fuzz/requests/tidy.sh');
const LINE = 'vm create builder vmid:300 address:dhcp replicate:no';
const SETUP = 'image:docker setup:base';
const images = { stock: { url: 'https://cloud.debian.org/a.qcow2', checksum: 'a'.repeat(64) } };

async function open({ ssh = true, hasRange = true, isAllowed = true, agent = '1' } = {}) {
  const vm = { ...DEMO_VM_SETTINGS, images, image: 'stock', ...(hasRange && { range: [300, 399] }) };
  world = await openTestWorld({
    ssh,
    github: true,
    automations: [],
    simulator: { world: withVmSources(demoWorld()) },
    cluster: { house: { vm, scripts: { base: file, '1.a': file, '1_a': file } } },
  });
  world.guest(DEMO_VM_SETTINGS.templates.docker)!.config.agent = agent;
  if (ssh && isAllowed) world.simulator.allowOnNodes(wantedAllowances(world.config, 'off'));
}

async function approve() {
  await world.oscar.says(`${LINE} ${SETUP}`);
  await world.oscar.seesRequest('cannot see whether docker has it', 'at most 20 min', '15 min for', 'destroyed again');
  await world.alice.clicks('Approve');
}

const runs = () => world.simulator.effects.all.filter(({ kind }) => kind === 'script.run');

function silenceAgent(calls: number) {
  const node = world.simulator.nodeProgram('ovh4');
  const answer = node.answer.bind(node);
  let asked = 0;
  node.answer = (input) => {
    const vm = world.guest(300);
    if (vm && String(input).includes('script.run')) {
      vm.isAgentSilent = asked++ < calls;
      if (vm.isAgentSilent) world.clock.passes(100_000);
    }
    return answer(input);
  };
}

test('the setup script of a new VM waits for the guest agent and cloud-init, and is limited to house.vm.range', async () => {
  await open();
  silenceAgent(2);
  await approve();
  await world.oscar.reads('Created: VM 300', 'The script base ended with exit code 0');
  expect(JSON.stringify(runs())).toMatch(/wait_for_cloud-init.*setup_base/);
  const listed = wantedAllowances(world.config, 'off').siteScripts;
  expect(new Set(listed.map(({ name }) => name)).size).toBe(4);
  for (const entry of listed)
    expect(entry).toMatchObject({
      name: expect.stringMatching(/^[a-z][a-z0-9_-]{0,63}$/),
      guests: ['300-399'],
      nodes: [],
    });
});

test.each([
  ['setup_base', { exit: 3 }, 'exit code 3', 2],
  ['wait_for_cloud-init', { end: 'late' }, 'still ran after 900 s', 1],
] as const)('a new VM with a setup script is destroyed if %s fails', async (name, end, why, count) => {
  await open();
  simulatedScriptsOf(world.simulator.world).set(name, () => ({ output: 'admin / lantern\nE: no mirror\n', ...end }));
  await approve();
  await world.oscar.reads('FAILED, undone', why, 'E: no mirror');
  await world.oscar.clicks('Show output');
  await world.oscar.reads('Output of', 'lantern');
  expect(world.vera.sees().join()).not.toContain('lantern');
  expect([world.guest(300), runs().length]).toEqual([undefined, count]);
});

test('a new VM with a setup script is destroyed if its guest agent is silent for 5 minutes', async () => {
  await open();
  silenceAgent(1000);
  await approve();
  await world.oscar.reads('FAILED, undone', 'waited 5 min', 'guest agent of VM 300 does not answer');
  expect([world.guest(300), runs()]).toEqual([undefined, []]);
});

test.each([
  [`${SETUP} start:no`, {}, 'leave start:no out'],
  ['image:docker setup:other', {}, 'setup:base'],
  ['setup:base', {}, 'the image stock lacks'],
  [SETUP, { agent: '0' }, 'agent:yes'],
  [SETUP, { hasRange: false }, 'house.vm.range'],
  [SETUP, { isAllowed: false }, 'bascule setup node --allow --node ovh4'],
  [SETUP, { ssh: false }, 'bascule init --ssh'],
])('a setup script in a new VM (%s) is refused with %o', async (options, site, remedy) => {
  await open(site);
  await world.oscar.says(`${LINE} ${options}`);
  await world.oscar.reads('was not created', remedy);
});
