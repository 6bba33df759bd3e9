import { expect, test } from 'vitest';
import { wayInCheck } from '../../../handlers/checks/way-in.ts';
import type { Defaults } from '../../../src/core/site/house-rules.ts';
import { BOT, defaults, planOf } from '../../support/commands/call-command.ts';
import { card, fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { around, gatewayOn, guest, unanswered } from '../../support/commands/scenario.ts';
import { caseOf } from './cases.ts';
import { changeGuest } from './danger.ts';
import { expectFindings, NOTHING, type Row, risk } from './findings.ts';
import { config, reboot2, wired } from './network-scenarios.ts';
import { ha, move, reboot, stop } from './sample-changes.ts';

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

const bot = (parts: Partial<typeof BOT>) => around({ bot: { ...BOT, ...parts } });
const proxy = config({ proxy: { vmid: 103 } as Defaults['proxy'] });

// biome-ignore format: this is a table
test.each<Row>([
  ['says nothing of a guest or node that nobody comes in by', [stop({ vmid: 117 }), reboot2], NOTHING, proxy],
  ['names the jump host, in any case', reboot({ node: 'OVH1' }), [risk('jump-host', null, 'OVH1 is the jump host')]],
  ['names the reverse proxy', stop(), [risk('reverse-proxy', 103, 'without it')], proxy],
  ['says that its move is only a pause', move(), [risk('reverse-proxy', 103, 'while it moves')], proxy],
  ['knows the node of the bot by its name', reboot2, [risk('carries-bot', null, 'Bascule itself')], bot({ host: 'ovh2.example.org' })],
  ['knows its guest by the host name', stop(), [risk('carries-bot', 103, 'Bascule itself')], bot({ host: 'robotoff' })],
  ['knows its guest by a card', stop(), [risk('carries-bot', 103, 'Bascule itself')], bot({ macs: ['AA'] }), wired(103, { mac: 'AA' })],
  ['knows its database by name', stop(), [risk('carries-bot', 103, 'database')], bot({ database: 'robotoff.lan:5432/bascule' })],
  ['knows it by an IPv6 address', stop(), [risk('carries-bot', 103, 'database')], bot({ database: '[fd00::1]:5432/bascule' }), wired(103, { ip6: 'fd00::1/64' })],
  ['does not mistake another address for it', stop(), NOTHING, bot({ database: '10.1.0.10/bascule' })],
  ['knows the jump host of the bot by an address of the node', reboot2, [risk('jump-host', null, 'of Bascule')], config({ botJumpHost: '10.1.0.1' }), gatewayOn('ovh2')],
  ['says nothing of a VM that runs on while it moves', move(), NOTHING, proxy, guest(103, { type: 'qemu' })],
  ['names a VM that is stopped', stop(), [risk('reverse-proxy', 103)], proxy, guest(103, { type: 'qemu' })],
  ['says nothing where HA stops a guest that is off', ha({ does: ['interrupts'] }), NOTHING, proxy, guest(103, { status: 'stopped' })],
  ['calls a move a pause although another guest or a node goes down', [move(), stop({ vmid: 117 }), reboot2], [risk('reverse-proxy', 103, 'while it moves')], proxy],
  ['does not take a guest called undefined for a database', stop(), NOTHING, guest(103, { name: 'undefined' })],
  ['does not mistake another name for its database', stop(), NOTHING, bot({ database: 'wiki.lan:5432/bascule' })],
  ['says nothing of a node where there is no jump host', reboot(), NOTHING, config({ ssh: { ...defaults.ssh, jump: undefined } })],
  ['knows the jump host of the bot by the name of a node', reboot2, [risk('jump-host', null, 'of Bascule')], config({ botJumpHost: 'ovh2.example.org' })],
  ['says nothing of a guest that is not listed', ha({ vmid: 999, does: ['interrupts'] }), NOTHING],
  ['does not mind a database whose address is no host', stop(), NOTHING, around({ bot: { ...BOT, database: 'robotoff:port' } })],
  ['knows the database by an IPv4 address', stop(), [risk('carries-bot', 103, 'database')], around({ bot: { ...BOT, database: '10.1.0.103:5432/bascule' } })],
  ['knows the guest of the bot by its name', stop(), [risk('carries-bot', 103, 'itself')], around({ bot: { ...BOT, host: 'bot' } }), guest(103, { name: 'bot' })],
  ['names a node that is the jump host and runs the bot for both', reboot(), [risk('jump-host', null), risk('carries-bot', null)], around({ bot: { ...BOT, host: 'ovh1' } })],
])('the check way-in %s', (_name, ...row) => expectFindings(wayInCheck, ...row));

test('the check way-in names a reverse proxy whose cards cannot be read', () =>
  expectFindings(
    wayInCheck,
    stop(),
    [risk('reverse-proxy', 103)],
    unanswered('guestDetailFromConfig', 103),
    around({ defaults: { ...defaults, proxy: { vmid: 103 } as Defaults['proxy'] } }),
  ));

test('a restart of a service in the reverse proxy says what the guest is', async () => {
  const { around, options, world } = caseOf('service restart');
  const { defaults } = caseOf('proxy add').around;
  const { target } = await planOf('service restart', options, world(), around);
  const proxy = { ...defaults!.proxy!, vmid: Number(target.id) };
  const { risks } = await planOf('service restart', options, world(), { ...around, defaults: { ...defaults!, proxy } });
  expect(risks.map(({ says }) => says).join()).toContain('is the reverse proxy');
});
