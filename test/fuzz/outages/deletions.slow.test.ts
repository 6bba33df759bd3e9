import { expect, onTestFinished, test } from 'vitest';
import { basculeRights, ManualClock, startSimulator, type WorldSpec } from '../../../adapters/simulator/index.ts';
import { openShells } from '../../../adapters/simulator/shell/index.ts';
import { nodeProgramSha256 } from '../../../adapters/ssh/agent/program.ts';
import { GIB } from '../../../src/core/basics/byte-units.ts';
import { HOUR, MINUTE, toMs } from '../../../src/core/basics/time-units.ts';
import { SEED, storyCount } from '../../support/setup/extent.ts';
import { textOf } from './channel.ts';
import { ChatUser } from './chat-user.ts';
import { BEGINNING, StoryWorld } from './story-world.ts';

// A node dies, its guests are restored, and it returns. Then somebody presses every button and pastes every line that
// deletes. No disk may go that no backup holds or that a guest uses, and none whose hours its card has not named.

const GUESTS = [101, 102, 103] as const;

const scenarioOf = (seed: number) => ({
  seed,
  withUnsavedDisk: GUESTS[seed % 3]!,
  storage: Math.floor(seed / 3) % 2 === 0 ? 'local-lvm' : 'local-zfs',
  movesHome: seed % 2 === 0,
  pastesFirst: Math.floor(seed / 2) % 2 === 0,
});

const siteOn = (storage: string): WorldSpec => ({
  cluster: 'off',
  nodes: ['pve1', 'pve2', 'pve3'].map((name) => ({ name, cores: 8, memory: 32 * GIB })),
  storages: [
    { id: 'local-zfs', type: 'zfspool', content: ['images', 'rootdir'], total: 900 * GIB },
    { id: 'local-lvm', type: 'lvmthin', content: ['images', 'rootdir'], total: 900 * GIB },
    { id: 'nas', type: 'nfs', content: ['backup'], shared: true, total: 8000 * GIB },
  ],
  guests: GUESTS.map((vmid) => ({ vmid, name: `app${vmid}`, node: 'pve2', onboot: true, storage, kind: 'lxc' })),
  ...basculeRights(),
});

class DeletionsWorld extends StoryWorld {
  readonly interventions = [];

  static async open(world: WorldSpec): Promise<DeletionsWorld> {
    const clock = new ManualClock(BEGINNING);
    const ssh = { programSha256: nodeProgramSha256() };
    const simulator = await startSimulator({ world, clock, speed: 1, taskMs: 4000, ssh });
    return new DeletionsWorld(simulator, clock, { hasWebhooks: false });
  }

  protected async tick(): Promise<void> {
    await this.clock.advance(toMs(5));
    if (this.now() % 20 === 0 && this.hasBot) await this.poll();
  }
}

const seeds = Array.from({ length: Number(process.env['BASCULE_OUTAGES'] ?? storyCount(12)) }, (_, n) => SEED + n);

for (const { seed, withUnsavedDisk, storage, movesHome, pastesFirst } of [...new Set([0, 3, ...seeds])].map(
  scenarioOf,
)) {
  test(`every offered deletion loses only what its card names, with seed ${seed}`, async () => {
    const world = await DeletionsWorld.open(siteOn(storage));
    const { simulator } = world;
    const shells = await openShells(simulator);
    onTestFinished(() => shells.close().then(() => world.close()));
    const cluster = simulator.world;
    const root = cluster.volumes.find(({ vmid }) => vmid === withUnsavedDisk)!;
    const unsaved = { ...root, volid: root.volid.replace(/\d$/, '1') };
    cluster.volumes.push(unsaved);
    cluster.guest(withUnsavedDisk)!.config['mp0'] = `${unsaved.volid},mp=/srv,size=8G`;
    for (const vmid of GUESTS) simulator.backups.add(vmid, { storage: 'nas', at: world.now() - 5 * HOUR });
    const old = cluster.volumes.filter(({ node }) => node === 'pve2');
    await world.startBot();
    await world.passes(20);
    await simulator.unplug('pve2');
    await world.passes(40);
    const user = new ChatUser(world);
    await user.types('recover pve2 seen:"it is off" target:pve1');
    await user.types(`recover ${withUnsavedDisk} seen:"it is off" target:pve1`);
    await simulator.plug('pve2');
    await world.passes(3 * MINUTE);
    if (movesHome) await user.types('node return pve2');
    await user.types(`storage space pve2 ${storage}`);
    const inUse = cluster.volumes.filter((disk) => !old.includes(disk));

    const messages = [...world.channel.messages];
    const text = messages.flatMap(({ card }) => [textOf(card), ...(card.code ?? [])]).join('\n');
    const lines = text.split('\n').filter((line) => /^grep .*(pvesm free|--delete)/.test(line));
    const paste = () => world.finishes(shells.type('pve2', lines.join('\n')).then(() => undefined));
    expect(lines, text).not.toEqual([]);
    if (pastesFirst) await paste();
    for (const button of await user.buttonsOn(messages))
      if (button.command === 'disk remove') await user.presses(button, {}, 'alice');
    for (const [line] of text.matchAll(/disk remove vmid:\d+( \w+:[\w:-]+)*/g)) await user.types(line, 'alice');
    if (!pastesFirst)
      expect(
        old.filter((disk) => !cluster.volumes.includes(disk)),
        'chat alone deletes',
      ).toHaveLength(2);
    await paste();

    const story = world.transcript.join('\n');
    const gone = old.filter((disk) => !cluster.volumes.includes(disk));
    expect(
      gone.map(({ vmid }) => vmid),
      story,
    ).toEqual(GUESTS.filter((vmid) => vmid !== withUnsavedDisk));
    for (const { volid } of gone) expect(text).toContain(`Only ${volid} has what it wrote from`);
    expect(text).toMatch(new RegExp(`${unsaved.volid} is the only copy`));
    expect(inUse.filter((disk) => !cluster.volumes.includes(disk))).toEqual([]);
    expect(cluster.guest(withUnsavedDisk), story).toMatchObject({ node: 'pve1', running: false });
  });
}
