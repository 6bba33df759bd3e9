import { expect, onTestFinished, test } from 'vitest';
import { UNTIDY_VMIDS } from '../../../../adapters/simulator/cluster/untidy-world.ts';
import { everyNth } from '../../../support/setup/extent.ts';
import { watchTraits, wordsOn } from './play.ts';
import { openQuickSite } from './quick-site.ts';

/** The commands for a whole node change all its guests. In the end, each must be where and what it was. */

/** A line to type and what its card must say, or what an admin does outside the chat. */
type Turn = readonly [line: string, says: RegExp] | 'copies the hook script' | 'switches pve2 on';

const CANNOT_MOVE = /200 zigbee cannot move.*usb0.*102 photos cannot move.*add down:yes/s;
const LACKS_SCRIPT = /pin-cores.sh' does not exist.*copy that file from pve2/s;
/** The one step of this card brings the other guests back, so the remedy is in its Details. */
const LEAVES_GUESTS_AWAY = /pin-cores.sh' does not exist.*Next: .*node return pve2.*\[Details\]/s;
const DRAINED: readonly Turn[] = ['copies the hook script', ['node drain pve2 down:yes', /^Empty, safe to switch off/]];
const RETURNED: Turn = ['node return pve2', /^Returned/];

// biome-ignore format: this is a table
const STORIES: readonly (readonly [string, readonly Turn[]])[] = [
  ['a drain of pve2', [['node drain pve2', CANNOT_MOVE], ['node drain pve2 down:yes', LACKS_SCRIPT], ...DRAINED, RETURNED]],
  ['an update of pve2', [['node update pve2', CANNOT_MOVE], ['node update pve2 down:yes', LEAVES_GUESTS_AWAY], 'copies the hook script', RETURNED, ['node update pve2 down:yes', /^Updated/]]],
  ['a reboot of pve2', [['node reboot pve2', /HA runs 107 shop.*node drain/s], ...DRAINED, ['node reboot pve2', /^Rebooted/], RETURNED]],
  ['a shutdown of pve2', [['node shutdown pve2', /HA runs 107 shop.*node drain/s], ...DRAINED, ['node shutdown pve2', /off|down/i], 'switches pve2 on', RETURNED]],
  ['a reboot of the node of the NAS', [['node reboot pve1', /206 filer.*add down:yes/s], ['node reboot pve1 down:yes', /^Rebooted/]]],
  ['a reboot of the node of the Backup Server', [['node reboot pve3', /108 keeper.*add down:yes/s], ['node reboot pve3 down:yes', /^Rebooted/]]],
  ['an update of all nodes', ['copies the hook script', ['node update all down:yes', /^Updated/]]],
];

test.each(everyNth(7, STORIES))('after %s, every guest runs at home with all that it had', async (_name, turns) => {
  const site = await openQuickSite();
  onTestFinished(site.close);
  const { world } = site.simulator;
  const changedTraits = watchTraits(world);
  for (const turn of turns) {
    if (turn === 'copies the hook script') {
      const script = world.volumeOn('pve2', String(world.guest(UNTIDY_VMIDS.hookScript)?.config['hookscript']))!;
      world.volumes.push({ ...script, node: 'pve1' }, { ...script, node: 'pve3' });
    } else if (turn === 'switches pve2 on') {
      expect(world.node('pve2').powered).toBe(false);
      await site.time.standStillFor(site.simulator.plug('pve2'));
      await site.time.pass(120);
    } else expect(wordsOn((await site.types(turn[0])).card), turn[0]).toMatch(turn[1]);
  }
  expect([...changedTraits(), ...site.misfitAdvice()]).toEqual([]);
});
