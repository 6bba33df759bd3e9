import { expect, test } from 'vitest';
import { useThreeClusters } from '../three-clusters.ts';

const { answer, guestOf, opened } = useThreeClusters();

const AGENT = { path: /network-get-interfaces/ };

test('show finds a container by its settings and a VM by its agent, without Docker’s bridge', async () => {
  guestOf('z1', 101113).agentAddresses = ['192.0.2.13'];
  expect(await answer('alice', 'show 10.17.1.2')).toContain('CT 101 s6-g1');
  const card = await answer('alice', 'show 192.0.2.13');
  expect(card).toContain('VM 101113 z1-g13');
  expect(card).toContain('192.0.2.13, says its guest agent');
  expect(await answer('alice', 'show fd00::5')).toContain('No guest was found with the address fd00::5');
  expect(await answer('alice', 'reboot 10.17.1.2')).toContain('/pve show 10.17.1.2');
});

test('an agent that is absent or hangs is named, and the rest of the card comes', async () => {
  const { world } = opened();
  guestOf('z1', 101113).isAgentSilent = true;
  expect(await answer('alice', 'show z1-g13')).toMatch(/Address.*unknown: .*guest agent is not running/);
  expect(await answer('alice', 'show 192.0.2.13')).toContain('Not searched: 1 guest of cluster z1');
  guestOf('z1', 101113).isAgentSilent = false;
  world.fleet.cluster('z1').hang(AGENT);
  expect(await answer('alice', 'show z1-g13')).toContain('its guest agent gave no answer within 2 s');
});
