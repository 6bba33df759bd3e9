import { expect, test } from 'vitest';
import { demoWorld } from '../../../adapters/simulator/index.ts';
import type { World, WorldOptions } from '../../support/fakes/bot-world.ts';
import { site } from '../../support/fakes/policy-questions.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

let world: World;

async function openWith(rules: string, options: WorldOptions = {}): Promise<void> {
  world = await openTestWorld({ ...options, config: { policy: { directory: site({ 'site.cedar': rules }) } } });
}

test('somebody with a permit for one pool is told which guests are refused, and gets the others by a button', async () => {
  await openWith(`
    @id("site.web") permit (principal == Person::"vera", action in Action::"changes", resource)
    when { context.early || (resource is Guest && resource has pool && resource.pool == "web") };
    @id("site.vms") @says("VMs are left alone.") forbid (principal, action == Action::"vm.reboot", resource is Guest);`);
  await world.vera.says('reboot 102,120,200,117');
  await world.vera.seesRefusal('120 staging: No policy permits ct.reboot', '200 docker-staging: VMs are left alone.');
  await world.vera.clicks('Ask for the other 2');
  await world.nina.clicks('Approve', 'reboot 2 guests');
  await world.becomes('done');
  expect(world.writes()).toEqual([102, 117].map((vmid) => `POST /nodes/ovh1/lxc/${vmid}/status/reboot`));

  await world.alice.says('audit show vmid:200 action:vm.reboot');
  await world.alice.reads('1 request in the audit', 'REFUSED', 'VMs are left alone');
  await world.alice.says('audit show vmid:117');
  await world.alice.reads('2 requests in the audit', 'Reboot 2 guests', 'approved by nina');
});

test('a tag that a rule reads cannot be removed more easily in a list', async () => {
  await openWith(`
    @id("site.db") forbid (principal, action in Action::"destructive", resource is Guest)
    when { resource.tags.contains("db") } unless { context.approvals.operator >= 2 };`);
  await world.alice.says('set 120,104 tags:none');
  await world.alice.reads('104 mongodb: The guest loses the tag db', 'site.db', 'This needs 2 approvals');
});

test('somebody who sees only one of its guests can neither find nor approve a request', async () => {
  await openWith(`
    @id("site.sight") forbid (principal == Person::"nina", action == Action::"guest.see", resource is Guest)
    when { resource.vmid == 120 };`);
  await world.oscar.says('reboot 102,120');
  const { id } = await world.becomes('waiting');
  await world.nina.says(`approval show ${id}`);
  await world.nina.reads(`There is no request ${id}`);
  await world.nina.clicks('Approve');
  await world.nina.seesRefusalOf('Approve', 'you may not see');
  expect((await world.request()).votes).toEqual([]);
  await world.alice.says(`approval show ${id}`);
  await world.alice.reads(`${id}: reboot 2 guests`, '2. Reboot CT 120 staging');
});

test('rules about all VMs, and about a pool that the token cannot see, hold in a list too', async () => {
  const cluster = demoWorld();
  const roles = cluster.roles?.map((role) => ({ ...role, privs: role.privs.filter((one) => one !== 'Pool.Audit') }));
  const rules = `
    @id("site.vms") @says("No VMs.") forbid (principal, action == Action::"vm.reboot", resource);
    @id("site.data") @says("Not data.") forbid (principal, action in Action::"changes", resource is Guest)
    when { resource has pool && resource.pool == "data" };`;
  await openWith(rules, { simulator: { world: { ...cluster, roles } } });
  await world.oscar.says('reboot 110,200,120');
  await world.oscar.clicks('Ask for the other 2', '200 docker-staging: No VMs.');
  await world.oscar.reads('110 metabase, 120 staging: Not data.');
});
