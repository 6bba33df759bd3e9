import { describe, expect, test } from 'vitest';
import { DEFAULT_PVE } from '../../../../adapters/simulator/index.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';

describe('a template that is downloaded for a new container', () => {
  const create = 'ct create hostname:hello node:ovh1 template:ubuntu replicate:no start:no';

  test.each(['8.4', DEFAULT_PVE] as const)('the container is made of what was downloaded (PVE %s)', async (pve) => {
    const world = await openTestWorld({ pve });
    await world.oscar.says(create);
    await world.oscar.reads(
      'ubuntu-24.04-standard_24.04-2_amd64 is downloaded first, from download.proxmox.com to local',
    );
    await world.alice.clicks('Approve');
    await world.becomes('done', 'ct create');
    const { volumes } = world.simulator.world;
    expect(volumes.some(({ volid, node }) => volid.includes('vztmpl/ubuntu-24') && node === 'ovh1')).toBe(true);
  });

  test('no container is made when the download fails, and people read why', async () => {
    const world = await openTestWorld();
    world.simulator.onTask({ type: 'download' }, { fail: "download failed: command 'wget' failed: exit code 4" });
    await world.oscar.says(create);
    await world.alice.clicks('Approve');
    await world.becomes('failed', 'ct create');
    await world.oscar.reads('FAILED', 'download failed');
    expect([...world.simulator.world.state.guests.values()].some(({ config }) => config['hostname'] === 'hello')).toBe(
      false,
    );
  });

  test('a lost answer is looked up, and the download is found', async () => {
    const world = await openTestWorld();
    world.simulator.onRequest({ method: 'POST', path: /aplinfo/ }, { kind: 'lose-answer' });
    await world.oscar.says(create);
    await world.alice.clicks('Approve');
    await world.becomes('done', 'ct create');
  });
});
