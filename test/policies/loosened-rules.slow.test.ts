import { describe, expect, test } from 'vitest';
import { commands } from '../../handlers/index.ts';
import { loadPolicies } from '../../policies/index.ts';
import { decisionAspects, type JudgedPlan, planAspects } from '../../src/access/plan-aspects.ts';
import type { ChangedGuest } from '../../src/core/changes/change.ts';
import type { GuestLabels } from '../../src/core/cluster/guests.ts';
import { describePolicyNeed } from '../../src/core/people/policy.ts';
import type { RequestRecord } from '../../src/core/plans/request.ts';
import { site, tuesday } from '../support/fakes/policy-questions.ts';

/** Each rule is about a tag or pool of its own, so that one set of policies serves all rows. */
const RULES = `
// Two admins destroy what is tagged gold.
@id("site.gold") forbid (principal, action == Action::"ct.destroy", resource is Guest)
when { resource.tags.contains("gold") } unless { context.approvals.admin >= 2 };
// Nobody stops what is tagged keep.
@id("site.keep") @says("It is kept.") forbid (principal, action == Action::"ct.stop", resource is Guest)
when { resource.tags.contains("keep") };
// A rule on VMs alone.
@id("site.vm") forbid (principal, action == Action::"vm.stop", resource is Guest) when { resource.tags.contains("vm") };
// A rule on an effect.
@id("site.data") forbid (principal, action in Action::"changes", resource is Guest)
when { resource.tags.contains("data") && context.effects.contains("deletes") } unless { context.approvals.dba >= 1 };
// A rule on a danger of the plan.
@id("site.old") forbid (principal, action in Action::"destructive", resource is Guest)
when { resource.tags.contains("old") && context.riskCodes.contains("no-recent-backup") } unless { context.approvals.dba >= 1 };
// A rule that knows the tag only by its danger.
@id("site.prod") forbid (principal, action == Action::"ct.reboot", resource)
when { context.riskCodes.contains("prod-tag") } unless { context.approvals.admin >= 1 };
// A rule that holds with and without the tag, but asks for more with it.
@id("site.db") forbid (principal, action == Action::"ct.migrate", resource is Guest)
unless { context.approvers >= 1 && (!resource.tags.contains("db") || context.approvals.dba >= 1) };
// A rule on reading.
@id("site.secret") forbid (principal, action == Action::"file.contents", resource is Guest)
when { resource.tags.contains("secret") } unless { principal in Role::"admin" };
// An exception by tag.
@id("site.free") forbid (principal, action == Action::"ct.resize", resource is Guest)
when { context.cores > 8 } unless { resource.tags.contains("big") || context.approvals.admin >= 1 };
// A pool with approvers, and every change in it.
@id("site.shop") forbid (principal, action in Action::"changes", resource is Guest)
when { resource has pool && resource.pool == "shop" } unless { context.approvals.dba >= 2 };
// A rule that names no pool.
@id("site.pooled") forbid (principal, action == Action::"ct.rename", resource is Guest)
when { resource has pool && resource.pool like "cust*" } unless { context.approvals.dba >= 1 };
// Operators own the pool lab.
@id("site.lab") permit (principal in Role::"operator", action == Action::"ct.destroy", resource is Guest)
when { resource has pool && resource.pool == "lab" };
// Developers label their own guests.
@id("site.dev") permit (principal in Role::"dev", action == Action::"guest.set", resource)
when { context.early || (resource is Guest && resource.tags.contains("dev")) };
// Only a dba approves the destruction of what is tagged ledger.
@id("site.ledger") forbid (principal, action == Action::"approve", resource)
when { resource.sharedTags.contains("ledger") && resource.action == "ct.destroy" } unless { principal in Role::"dba" };
// A dba does not approve for the pool hr.
@id("site.hr") forbid (principal in Role::"dba", action == Action::"approve", resource) when { resource.pools == ["hr"] };
// The emergency override is not for what is tagged vault.
@id("site.vault") forbid (principal, action == Action::"break-glass", resource) when { resource.tags.contains("vault") };
// Developers approve for what is tagged sandbox.
@id("site.sandbox") permit (principal in Role::"dev", action == Action::"approve", resource)
when { resource.sharedTags.contains("sandbox") };
// What is tagged daytime is not stopped in the evening.
@id("site.daytime") forbid (principal, action == Action::"ct.stop", resource is Guest)
when { resource.tags.contains("daytime") && context.minuteOfDay >= 1200 };
// What is tagged quiet is not stopped from one channel.
@id("site.quiet") forbid (principal, action == Action::"ct.stop", resource is Guest)
when { resource.tags.contains("quiet") && context.channel == "C2" };
// Nobody stops what is called core.
@id("site.core") forbid (principal, action == Action::"ct.stop", resource is Guest) when { resource.name like "core-*" };
// Eve does not approve for what is tagged payroll.
@id("site.payroll") forbid (principal == Person::"eve", action == Action::"approve", resource)
when { resource.tags.contains("payroll") };
`;

const roles = { dev: {}, dba: { includes: ['operator'] } };
const judge = loadPolicies({ preset: 'team', roles, actions: commands, siteDir: site({ 'site.cedar': RULES }) });
const SET = { action: 'guest.set', risk: 'routine' };
type Labels = Partial<GuestLabels>;

function planOf(before: Labels, after: Labels, more?: Partial<ChangedGuest>): JudgedPlan {
  const facts = { cluster: 'ovh', vmid: 103, type: 'lxc', name: 'a', node: 'ovh1', protected: false } as const;
  const guest = { ...facts, actions: [], tags: [], ...before, becomes: { tags: [], ...after }, ...more };
  return { cluster: 'ovh', target: { kind: 'guest', id: '103', name: 'a', vmid: 103 }, risks: [], guests: [guest] };
}

function answer(role: string, plan: JudgedPlan, by = judge): string {
  const asked = { person: { id: 'ada', roles: [role] }, context: { ...tuesday, confirmed: true } };
  const { verdict } = by.decideAll(asked, planAspects(plan, SET, false));
  if (verdict.answer === 'denied') return verdict.why;
  return verdict.needs.map((need) => describePolicyNeed(need)).join('; ') || 'yes';
}

const tags = (...names: string[]) => ({ tags: names });
const ADMIN = '0 of 1 approval from admin';
const ADMIN_AND_DBA = `${ADMIN}; 0 of 1 approval from dba`;

describe('added or removed tags, or another pool,', () => {
  // biome-ignore format: a table reads best with one row on each line
  test.each<[string, string, Labels, Labels, string]>([
    ['ask nothing more where no rule is loosened', 'operator', tags('gold'), tags('gold', 'web'), 'yes'],
    ['need only an admin where a rule is tightened', 'operator', tags(), tags('gold', 'keep'), ADMIN],
    ['take the approvals of a rule on another action, and not the role of that action', 'operator', tags('gold'), tags(), '0 of 2 approvals from admin'],
    ['cannot end a rule that nothing satisfies', 'admin', tags('keep'), tags(), 'It is kept.'],
    ['loosen no rule on VMs for a container', 'operator', tags('vm'), tags(), ADMIN],
    ['satisfy a rule on an effect', 'operator', tags('data'), tags(), ADMIN_AND_DBA],
    ['satisfy a rule on a danger', 'operator', tags('old'), tags(), ADMIN_AND_DBA],
    ['satisfy a rule on the danger of production', 'operator', tags('prod'), tags(), '0 of 1 approval from admin'],
    ['do not end production while its other tag stays', 'operator', tags('prod', 'production'), tags('prod'), 'yes'],
    ['satisfy a rule that only asks for less afterwards', 'operator', tags('db'), tags(), ADMIN_AND_DBA],
    ['open no files to an operator', 'operator', tags('secret'), tags(), 'Forbidden by policy site.secret.'],
    ['need only another admin for somebody whom the rule does not bind', 'admin', tags('secret'), tags(), ADMIN],
    ['add no exception without what its rule asks', 'operator', tags(), tags('big'), '0 of 1 approval from admin'],
    ['leave a pool only with its approvers', 'operator', { pool: 'shop' }, {}, `${ADMIN}; 0 of 2 approvals from dba`],
    ['enter a pool only with its approvers', 'operator', {}, { pool: 'shop' }, `${ADMIN}; 0 of 2 approvals from dba`],
    ['satisfy a rule that matches pools by a pattern', 'operator', { pool: 'customers' }, { pool: 'web' }, ADMIN_AND_DBA],
    ['keep within such a pattern freely', 'operator', { pool: 'customers' }, { pool: 'custom' }, 'yes'],
    ['give nobody a permit that they lack', 'operator', {}, { pool: 'lab' }, 'No policy permits ct.destroy for role operator.'],
    ['need only another admin for somebody who has that permit anyway', 'admin', {}, { pool: 'lab' }, ADMIN],
    ['need an admin where they loosen a rule on who approves', 'operator', tags('ledger'), tags(), ADMIN],
    ['need an admin where they tighten it', 'operator', tags(), tags('ledger'), ADMIN],
    ['need none where they leave it alone', 'operator', tags('ledger'), tags('ledger', 'web'), 'yes'],
    ['need an admin where they let another role approve', 'operator', tags(), tags('sandbox'), ADMIN],
    ['need an admin where they let another person approve', 'operator', tags('payroll'), tags(), ADMIN],
    ['need an admin where they open a guest to the emergency override', 'admin', tags('vault'), tags(), ADMIN],
    ['need an admin where they lift a rule for another time', 'operator', tags('daytime'), tags(), ADMIN],
    ['need an admin where they lift a rule for another channel', 'operator', tags('quiet'), tags(), ADMIN],
    ['need none where they leave such a rule alone', 'operator', tags('daytime'), tags('daytime', 'web'), 'yes'],
    ['include a name, which cannot end a rule either', 'admin', { name: 'core-db' }, { name: 'db' }, 'Forbidden by policy site.core.'],
    ['include a name that brings a guest under a rule', 'admin', { name: 'db' }, { name: 'core-db' }, ADMIN],
    ['stay within a permit for some guests', 'dev', tags('dev'), tags('dev', 'web'), 'yes'],
    ['do not bring a guest under that permit', 'dev', tags(), tags('dev'), 'No policy permits guest.set for role dev.'],
    ['do not take a guest out of that permit', 'dev', tags('dev'), tags(), 'No policy permits guest.set for role dev.'],
  ])('%s', (_says, role, before, after, expected) => {
    expect(answer(role, planOf(before, after))).toBe(expected);
  });

  test('are typed by somebody alone, who is refused like everybody else', () => {
    const solo = loadPolicies({ preset: 'solo', roles, actions: commands, siteDir: site({ 'site.cedar': RULES }) });
    const removing = (tag: string) => answer('admin', planOf(tags(tag), tags()), solo);
    expect(removing('daytime')).toMatch(/^confirmation by the requester, typing [^;]*$/);
    expect([removing('web'), removing('keep')]).toEqual(['yes', 'It is kept.']);
  });

  test('are judged the same where a guest joins a pool for its backup job', () => {
    const plan = planOf({}, {}, { becomes: undefined, joins: 'lab' });
    expect(answer('operator', plan)).toBe('No policy permits ct.destroy for role operator.');
  });

  test.each<[string, Labels, Labels, string]>([
    ['operator', tags('ledger'), tags(), 'denied'],
    ['dba', tags('ledger'), tags(), 'allowed'],
    ['operator', tags('ledger'), tags('ledger', 'web'), 'allowed'],
    ['dba', { pool: 'hr' }, { pool: 'web' }, 'denied'],
    ['dba', { pool: 'web' }, { pool: 'hr' }, 'denied'],
  ])('approved by %s, from %j to %j: %s', (role, before, after, expected) => {
    const plan: JudgedPlan & Pick<RequestRecord['plan'], 'steps'> = { ...planOf(before, after), steps: [] };
    const request = { ...SET, cluster: 'ovh', id: 'r-1', requester: 'bob', command: 'set', plan } as RequestRecord;
    const asked = { person: { id: 'ada', roles: [role] }, context: tuesday };
    expect(judge.decideAll(asked, decisionAspects('approve', request, SET)).verdict.answer).toBe(expected);
  });
});
