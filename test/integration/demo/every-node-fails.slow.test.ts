import { expect, onTestFinished, test } from 'vitest';
import { lastNightOf } from '../../../adapters/simulator/cluster/demo-past.ts';
import { DEFAULT_PVE } from '../../../adapters/simulator/index.ts';
import { openShells } from '../../../adapters/simulator/shell/index.ts';
import { DEMO_SITES } from '../../../src/cli/demo-sites.ts';
import { freeUnlessNamedLine } from '../../../src/core/operations/guest/set-aside.ts';
import { letTimePass } from '../../support/fakes/small-site.ts';
import { labels, OPS } from '../../support/fakes/somebody.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

/** The guests that come back. The others of that node were stopped, or are HA's to move. */
const OUTAGES = [
  ['four-nodes', 'ovh1', DEFAULT_PVE, [101, 102, 117]],
  ['four-nodes', 'ovh2', DEFAULT_PVE, [103, 104]],
  ['four-nodes', 'ovh3', DEFAULT_PVE, [110]],
  ['four-nodes', 'ovh4', DEFAULT_PVE, [120, 200]],
  ['two-nodes', 'pve1', DEFAULT_PVE, [100, 103, 105]],
  ['two-nodes', 'pve2', DEFAULT_PVE, [101, 102, 104]],
  ['four-nodes', 'ovh1', '8.4', [101, 102, 117]],
  ['four-nodes', 'ovh1', '9.2', [101, 102, 117]],
] as const;

test.each(OUTAGES)(
  'on the demo site %s, %s is switched off, recovered and returned (PVE %s)',
  async (name, node, pve, vmids) => {
    const site = DEMO_SITES[name];
    const world = await openTestWorld({
      ssh: true,
      automations: [],
      simulator: { ...site.simulate(pve), pve, github: true, speed: 1, taskMs: 2 },
      cluster: site.cluster,
      config: { ...site.settings },
    });
    const { simulator, slack } = world;
    site.prepare(simulator);
    simulator.backups.addRunOfEachJob(lastNightOf(simulator.world) - 60);
    const shells = await openShells(simulator);
    onTestFinished(() => shells.close());
    const chat = () =>
      slack
        .messages(OPS)
        .map((message) => slack.visibleText(message))
        .join('\n\n');
    const type = async (on: string, line: string) =>
      expect(await shells.type(on, line), line).toMatchObject({ code: 0, err: '' });

    async function until<T>(what: string, look: () => T | Promise<T>): Promise<NonNullable<T>> {
      for (let round = 0; round < 120; round += 1) {
        const seen = await look();
        if (seen) return seen;
        await letTimePass(world, 0.5, 0.5);
        await world.clock.wait(20);
      }
      throw new Error(`never saw ${what}:\n${chat()}`);
    }
    async function carryOut(button: RegExp): Promise<void> {
      const label = await until(`${button}`, () =>
        slack
          .messages(OPS)
          .flatMap(labels)
          .find((one) => button.test(one)),
      );
      const [before] = await world.store.requests({ limit: 1 });
      if (label.endsWith('…')) await world.alice.types(label, 'I pulled its plug', 'seen');
      else await world.alice.clicks(label);
      await expect
        .poll(async () => (await world.store.requests({ limit: 1 }))[0]?.id, { message: label })
        .not.toBe(before?.id);
      await world.oscar.clicks('Approve', (await world.request()).id);
      await until('its end', async () => (await world.request()).endedAt);
      expect((await world.request()).state, chat()).toBe('done');
    }

    await letTimePass(world, 4, 2);
    await simulator.unplug(node);
    await letTimePass(world, 4, 0.5);
    if (name === 'two-nodes') await type(simulator.nodes.find((other) => other !== node)!, 'pvecm expected 1');
    await carryOut(/^Start .*elsewhere/);
    for (const vmid of vmids)
      expect(world.guest(vmid), chat()).toMatchObject({ running: true, node: expect.not.stringMatching(node) });

    await simulator.plug(node);
    await carryOut(new RegExp(`^Return ${node}`));
    for (const vmid of vmids) expect(world.guest(vmid), chat()).toMatchObject({ running: true, node });

    await letTimePass(world, 20, 5);
    for (const { id } of await world.store.incidents({ cluster: 'off' })) {
      await world.alice.says(`alert show ${id}`);
      await world.alice.reads(id, 'Kind');
    }
    expect(chat()).not.toContain('{root}');
    const ownDisk = String(world.guest(vmids[0])?.config['rootfs'] ?? world.guest(vmids[0])?.config['scsi0']).split(
      ',',
    )[0]!;
    await type(node, freeUnlessNamedLine(ownDisk, node));
    for (const line of new Set(
      chat()
        .match(/grep -q[^\n#]*/g)
        ?.map((one) => one.trim()),
    ))
      await type(node, line);
    expect(simulator.world.volumes.map(({ volid }) => volid)).toContain(ownDisk);
  },
);
