import { describe, expect, test } from 'vitest';
import type { World } from '../../../support/fakes/bot-world.ts';
import { openRuns } from '../requests-by-id.ts';

describe('a refusal', () => {
  const CONFIG = { method: 'PUT', path: '/nodes/ovh4/qemu/200/config' };
  const plugsMemory = (world: World) => Object.assign(world.guest(200)!.config, { hotplug: 'memory', numa: 1 });

  test('is a failure although the value is pending, and only what this run left pending is dropped', async () => {
    const { world, beforeCallOf, begins, ends } = await openRuns();
    world.guest(200)!.config['memory'] = 1536;
    const { memory } = world.guest(200)!.config;
    world.guest(200)!.pending = { sockets: 2 };
    beforeCallOf('sizes', () => plugsMemory(world));
    const { state, card } = await ends(await begins('vm resize 200 memory:700 cores:4'));
    expect(state).toBe('failed');
    expect(card).toContain('FAILED, undone');
    expect(card).toContain("memory can't be lower than 1024 MB");
    expect(world.guest(200)).toMatchObject({ config: { memory, cores: 8 } });
    expect(world.guest(200)!.pending).toEqual({ sockets: 2 });
  });

  test('whose answer was lost is heard by asking again', async () => {
    const { world, beforeCallOf, begins, ends } = await openRuns();
    world.guest(200)!.config['memory'] = 1536;
    beforeCallOf('sizes', () => plugsMemory(world));
    world.simulator.onRequest(CONFIG, { kind: 'lose-answer' });
    expect(await ends(await begins('vm resize 200 memory:700'))).toMatchObject({ state: 'failed', left: [] });
    expect(world.guest(200)!.pending).toBeUndefined();
  });

  test('puts back what somebody else had pending under the same key', async () => {
    const { world, beforeCallOf, begins, ends } = await openRuns();
    world.guest(200)!.config['memory'] = 1536;
    world.guest(200)!.pending = { cores: 6 };
    beforeCallOf('sizes', () => plugsMemory(world));
    expect((await ends(await begins('vm resize 200 memory:700 cores:4'))).state).toBe('failed');
    expect(world.guest(200)!.pending).toEqual({ cores: 6 });
  });

  test('memory that Proxmox has rounded is set back, and not called nothing', async () => {
    const { world, beforeCallOf, begins, ends, until } = await openRuns();
    const { memory } = world.guest(200)!.config;
    beforeCallOf('sizes', () => plugsMemory(world));
    const id = await begins('vm resize 200 memory:3000');
    await world.slack.waitFor(() => String(world.guest(200)!.config['memory']) !== String(memory), 'other memory');
    await until(id, 'to give up', ({ state }) => {
      world.clock.passes(5000);
      return state !== 'running';
    });
    expect((await ends(id)).card).toContain('FAILED, undone');
    expect(String(world.guest(200)!.config['memory'])).toBe(String(memory));
  });
});
