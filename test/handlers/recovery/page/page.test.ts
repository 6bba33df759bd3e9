import { expect, test } from 'vitest';
import { readRecoveryState } from '../../../../handlers/recovery/forecast/cluster-state.ts';
import { recoveryPlanCard } from '../../../../handlers/recovery/page/card.ts';
import { buildRecoveryPlan } from '../../../../handlers/recovery/page/page.ts';
import { botHome } from '../../../../src/config/bot-home.ts';
import { answerOf, BOT, planContext } from '../../../support/commands/call-command.ts';
import { fourNodes, NOW } from '../../../support/commands/fake-cluster-reader.ts';
import { copiedAt } from '../../../support/commands/replication-times.ts';
import { markdownOf, pageOf, partOf, world } from '../sample-cluster.ts';

test('the recovery plan has the nodes’ addresses, what HA restarts, the commands that start or restore the rest, and where the backups are', async () => {
  await expect(await pageOf(world())).toMatchFileSnapshot('../../../fixtures/golden/recovery-plan.md');
  const members = world().nodes.map(({ name, online }, n) => ({ name, online, votes: 1, address: `10.0.0.${n + 1}` }));
  const page = await pageOf({ ...world(), membership: { members } });
  expect(page).toContain('| ovh1 | `ssh root@10.0.0.1` |');
  expect(page).toContain('Log in: `ssh root@10.0.0.3`');
});

test('a copy that is not kept current says of when it is', async () => {
  const four = world();
  four.states = [{ ...four.states[0]!, failCount: 3, ...copiedAt(NOW / 1000 - 86_400) }];
  const page = partOf(await pageOf(four), 'If ovh1 fails');
  expect(page).toContain('**CT 103 robotoff** (late: last copied Sat 14 Nov 14:02)');
});

test('the recovery plan of a single host leads to the backups, and says nothing of quorum or HA', async () => {
  const { nodes, guests, ...rest } = fourNodes();
  const single = { ...rest, nodes: nodes.slice(0, 1), guests: guests.slice(0, 2), jobs: [], states: [], services: [] };
  const card = await answerOf('recovery plan', {}, single);
  expect(card.lines?.[0]).toContain('There is one node. If it fails, its guests wait for it');
  expect(markdownOf(card)).toContain('Newest backups when this was written');
  expect(JSON.stringify(card)).not.toMatch(/quorum|\bHA\b|replica/);
});

test('the recovery plan uses the admin’s own login instead of root, and contains no secrets', async () => {
  const context = planContext(world());
  const defaults = { ...context.defaults, adminLogin: 'nina' };
  const bot = botHome({ store: { url: 'postgres://bot:hunter2@db/bascule?password=hunter2' }, keys: BOT.keys });
  const state = await readRecoveryState({ ...context, defaults, sites: [], bot });
  const page = markdownOf(await recoveryPlanCard(await buildRecoveryPlan(state)));
  expect(page).toMatch(/`ssh -t nina@[\w.]+ sudo -i`/);
  expect(page).toContain('Store: `db/bascule`');
  expect(page).not.toMatch(/ssh root@|hunter2/);
});

test('the card does not count a way back that no guest takes', async () => {
  const card = await answerOf('recovery plan', {}, { ...world(), services: [], homes: [], jobs: [] });
  expect(card.lines?.[0]).toMatch(/^If their node fails, \d+ guests must wait for the node or a backup\.$/);
});

test('a cluster without HA gets a plan that does not speak of it', async () => {
  const sites = [{ name: 'Paris', nodes: ['ovh1', 'ovh3'] }];
  const card = await answerOf('recovery plan', {}, { ...world(), services: [], homes: [] }, { sites });
  expect(card.lines?.[0]).toContain('you start 2 guests by hand');
  expect(JSON.stringify(card)).not.toMatch(/\bHA\b/);
});

test('a backup on a USB disk is listed, but no other node is told to restore from its own disk', async () => {
  const usb = world();
  for (const [node, own] of Object.entries(usb.storages))
    usb.storages[node] = own.map((one) => ({
      ...one,
      shared: false,
      disabled: one.id === 'backups' && node !== 'ovh2' ? true : undefined,
    }));
  const page = await pageOf(usb);
  expect(page).toContain('| 117 wiki | Sun 15 Nov 04:02 in backups, attached to ovh2 |');
  expect(page).toContain('It was backed up only to local storage: backups on ovh2.');
  expect(page).not.toContain('pct restore');
});
