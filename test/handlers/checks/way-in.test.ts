import { expect, test } from 'vitest';
import { BOT, defaults, planOf } from '../../support/commands/call-command.ts';
import { card, fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { changeGuest } from './danger.ts';

test('the plan says when a guest is the proxy, or carries the bot, its database or its jump host', async () => {
  const world = fourNodes();
  changeGuest(world, 117, { networks: [card('10.1.0.117/24'), { name: 'eth1', mac: 'BC:24:11:AA:BB:CC' }] });
  const stop = async (around: Parameters<typeof planOf>[3]) =>
    (await planOf('ct stop', { vmid: '117' }, world, around)).risks.map(({ says }) => says).join();
  const proxy = { vmid: 117, template: { text: '', sha256: '', https: false }, addresses: [] };
  expect(await stop({})).not.toMatch(/reverse proxy|Bascule|jump host/);
  expect(await stop({ defaults: { ...defaults, proxy } })).toContain('CT 117 wiki is the reverse proxy');
  expect(await stop({ bot: { ...BOT, macs: ['BC:24:11:AA:BB:CC'] } })).toContain('seems to run Bascule');
  expect(await stop({ bot: { ...BOT, database: '10.1.0.117:5432/bascule' } })).toContain('the database of Bascule');
  expect(await stop({ defaults: { ...defaults, botJumpHost: 'Wiki.example.org' } })).toContain('jump host of Bascule');
});
