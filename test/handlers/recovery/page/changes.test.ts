import { expect, test } from 'vitest';
import { readRecoveryState } from '../../../../handlers/recovery/forecast/cluster-state.ts';
import { recoveryPlanCard } from '../../../../handlers/recovery/page/card.ts';
import { recoveryEntries } from '../../../../handlers/recovery/page/changes.ts';
import { buildRecoveryPlan } from '../../../../handlers/recovery/page/page.ts';
import { BOT, planContext } from '../../../support/commands/call-command.ts';
import { alertsWith, sentDisk } from '../../../support/commands/fake-copies.ts';
import { markdownOf, world } from '../sample-cluster.ts';

test('the page says when the copy of a guest that must wait was made, but a newer copy is no change of the plan', async () => {
  const disks = [{ ...sentDisk(117, 'ovh4'), mountpoint: '/' }];
  const systems = await alertsWith({ 117: { node: 'ovh2', disks } }).systems('off');
  const plan = await buildRecoveryPlan(
    await readRecoveryState({ ...planContext(world()), sites: [], bot: BOT }, systems),
  );
  const why = 'no other node can start it as it is; it has a ZFS copy in ovh4:rpool/copies/ct 117';
  expect(markdownOf(await recoveryPlanCard(plan))).toContain(`${why}, made Sun 15 Nov 13:02.`);
  expect((await recoveryEntries(plan))['CT 117 wiki']?.says).toBe(`on ovh2; if that fails, must wait, since ${why}`);
});
