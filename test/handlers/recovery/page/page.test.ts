import { expect, test } from 'vitest';
import { readRecoveryState } from '../../../../handlers/recovery/forecast/cluster-state.ts';
import { recoveryPlanCard } from '../../../../handlers/recovery/page/card.ts';
import { buildRecoveryPlan } from '../../../../handlers/recovery/page/page.ts';
import { answerOf, BOT, planContext } from '../../../support/commands/call-command.ts';
import { fourNodes, NOW } from '../../../support/commands/fake-cluster-reader.ts';
import { markdownOf, partOf, world } from '../sample-cluster.ts';

test('a copy that is not kept current says of when it is', async () => {
  const four = world();
  four.states = [{ ...four.states[0]!, failCount: 3, lastSync: NOW / 1000 - 86_400 }];
  const page = partOf(markdownOf(await answerOf('recovery plan', {}, four)), 'If ovh1 fails');
  expect(page).toContain('**CT 103 robotoff** (late: last copied Sat 14 Nov 14:02)');
});

test('on a single node it leads to the backups, and says nothing of quorum or HA', async () => {
  const { nodes, guests, ...rest } = fourNodes();
  const single = { ...rest, nodes: nodes.slice(0, 1), guests: guests.slice(0, 2), jobs: [], states: [], services: [] };
  const card = await answerOf('recovery plan', {}, single);
  expect(card.lines?.[0]).toContain('There is one node. If it fails, its guests wait for it');
  expect(markdownOf(card)).toContain('Newest backups when this was written');
  expect(JSON.stringify(card)).not.toMatch(/quorum|\bHA\b|replica/);
});

test('a team without root logins reaches a root shell through its own login', async () => {
  const context = planContext(world());
  const defaults = { ...context.defaults, adminLogin: 'nina' };
  const state = await readRecoveryState({ ...context, defaults, sites: [], bot: BOT });
  const page = markdownOf(await recoveryPlanCard(await buildRecoveryPlan(state)));
  expect(page).toMatch(/`ssh -t nina@[\w.]+ sudo -i`/);
  expect(page).not.toContain('ssh root@');
});

test('a cluster without HA gets a plan that does not speak of it', async () => {
  const sites = [{ name: 'Paris', nodes: ['ovh1', 'ovh3'] }];
  const card = await answerOf('recovery plan', {}, { ...world(), services: [], homes: [] }, { sites });
  expect(card.lines?.[0]).toContain('you start 2 guests by hand');
  expect(JSON.stringify(card)).not.toMatch(/\bHA\b/);
});
