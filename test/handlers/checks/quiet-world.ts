import { wantedAllowances } from '../../../src/config/wanted-allowances.ts';
import { DAY } from '../../../src/core/basics/time-units.ts';
import type { World, WorldOptions } from '../../support/fakes/bot-world.ts';
import { site } from '../../support/fakes/policy-questions.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

/** Opens a bot with SSH and without schedules, for one test. */
export async function openQuietWorld(options: WorldOptions = {}): Promise<World> {
  return openTestWorld({ ssh: true, automations: [], ...options });
}

export function addBackups(world: World, vmid: number, days: readonly number[]): void {
  for (const ago of days) {
    const ctime = Math.floor(Date.now() / 1000) - ago * DAY;
    const time = new Date(ctime * 1000).toISOString().slice(0, 19).replaceAll(/[-:]/g, '_').replace('T', '-');
    const volid = `backups:backup/vzdump-lxc-${vmid}-${time}.tar.zst`;
    const size = 1024 ** 3;
    const file = { storage: 'backups', content: 'backup', format: 'tar.zst' } as const;
    world.simulator.world.volumes.push({ ...file, volid, vmid, size, used: size, ctime });
  }
}

/** A rule of the site forbids every change that meets the condition. 103 is replicated and under HA. */
export async function openForbidding(condition = '', config: WorldOptions['config'] = {}): Promise<World> {
  const rule = `@id("site.rule") forbid (principal is Person, action in Action::"changes", resource) when { ${condition} };`;
  const policy = { directory: site(condition ? { 'site.cedar': rule } : {}) };
  const cluster = { house: { units: [{ guests: [101], restart: ['nginx'] }] } };
  const world = await openQuietWorld({ cluster, simulator: { speed: 300 }, config: { ...config, policy } });
  world.simulator.allowOnNodes(wantedAllowances(world.config, 'off'));
  const { storages } = world.simulator.world.state;
  storages.set('tank', { ...storages.get('local-zfs')!, id: 'tank' });
  return world;
}

export async function expectForbidden(world: World, ...lines: string[]) {
  for (const line of lines) {
    await world.alice.says(line);
    await world.alice.seesRefusalOf(line.split(' ', 2).join(' '), 'site.rule');
  }
}
