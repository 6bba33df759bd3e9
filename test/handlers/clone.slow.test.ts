import { expect, test } from 'vitest';
import { openTestWorld } from '../support/fakes/test-world.ts';
import { approve } from './guest/clone/approve.ts';

test('a running container is cloned from a temporary snapshot, and its copy is connected with set', async () => {
  const world = await openTestWorld({ pve: '8.4' });
  world.guest(117)!.config['onboot'] = 1;
  const original = structuredClone(world.guest(117));
  await approve(world, 'clone wiki wiki-test');
  await world.oscar.reads('Cloned CT 117 wiki: 100 wiki-test is stopped', 'network:yes');
  expect(world.guest(117)).toEqual(original);
  expect(world.guest(100)).toMatchObject({ running: false, config: { onboot: 0, protection: 0, tags: 'web' } });
  expect(world.simulator.world.state.pools.get('web')?.vms).toContain(100);
  const card = String(world.guest(100)?.config['net0']);
  expect(card).toContain('ip=10.1.0.100/24,link_down=1');
  await approve(world, 'set wiki-test network:yes', 'wiki-test');
  await world.becomes('done', 'set');
  expect(world.guest(100)?.config['net0']).toBe(card.replace(',link_down=1', ''));
});

test('a failed clone says only once that it failed', async () => {
  const world = await openTestWorld({ ssh: true });
  world.simulator.onTask({ type: 'qmclone' }, { fail: 'out of space', stage: 'copying' });
  await approve(world, 'clone 200 trial');
  const { note } = await world.becomes('failed');
  expect(note).toContain('failed: out of space');
  expect(note).not.toContain('clone failed');
});

test('a killed clone of a container says how to free the original and remove the copy', async () => {
  const world = await openTestWorld();
  world.simulator.onTask({ type: 'vzclone' }, { kill: true, stage: 'copying' });
  await approve(world, 'clone 117 trial');
  const left = (await world.becomes('failed')).left.join('\n');
  expect(left).toMatch(/pct unlock 117.*pct destroy 100.*pct delsnapshot 117 clone-100/s);
});
