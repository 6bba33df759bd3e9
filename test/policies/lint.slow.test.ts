import { describe, expect, test } from 'vitest';
import { lintPolicies } from '../../policies/index.ts';
import { lint } from '../../policies/lint.ts';
import { site, someActions } from '../support/fakes/policy-questions.ts';
import { forbid, only, permit, smallPolicies } from '../support/fakes/small-policies.ts';

const roles = { sre: { includes: ['operator'] } };

const known = { Cluster: ['home'], Person: ['alice', 'carl'], Automation: ['key-drift'] };

/** What is said of one site file, by policy. */
function remarks(text: string, preset: 'team' | 'strict' = 'team'): Record<string, string> {
  const said: Record<string, string> = {};
  const options = { preset, roles, actions: someActions, siteDir: site({ 'rules.cedar': text }) };
  for (const { policy, line, says } of lintPolicies(options, known))
    said[policy] = [...(said[policy] === undefined ? [] : [said[policy]]), `${line}: ${says}`].join('\n');
  return said;
}

describe('remarks about policies that are valid and hardly meant', () => {
  test('rules that do what they say get none, however narrow they are', () => {
    expect(
      remarks(`
@id("prod") forbid (principal, action in Action::"changes", resource is Guest)
when { resource.tags.contains("prod") } unless { context.approvals.sre >= 2 };
@id("hours") forbid (principal, action in Action::"destructive", resource)
unless { context.weekday <= 5 && context.minuteOfDay >= 540 && context.minuteOfDay < 1020 };
@id("needle") forbid (principal == Person::"carl", action == Action::"ct.create", resource is Guest)
when { resource has pool && resource.pool == "customers" && resource.tags.contains("db") && context.channel == "C0OPS" && context.weekday == 7 };
@id("dev") permit (principal in Role::"viewer", action == Action::"ct.start", resource)
when { context.early || (resource is Guest && resource.tags.contains("dev")) };
@id("home") forbid (principal is Person, action in Action::"changes", resource is Guest)
when { resource.cluster == "home" } unless { context.approvals.admin >= 9 };
@id("node") forbid (principal == Person::"slack:U000CARL", action == Action::"ct.start", resource in Node::"home/pve1");
@id("one") permit (principal == Automation::"key-drift", action == Action::"ct.start", resource == Guest::"home/104");
`),
    ).toEqual({});
  });

  test('a permit that another policy gives as well, and one that is always forbidden', () => {
    const found = remarks(`
@id("twice") permit (principal in Role::"operator", action == Action::"ct.start", resource);
@id("vain") permit (principal in Role::"viewer", action == Action::"approve", resource) when { resource.requester == principal.id };
`);
    expect(found['twice']).toBe('2: changes no answer; the answers come from common.operator.changes');
    expect(found['vain']).toBe('3: changes no answer; the answers come from common.own-request');
  });

  test('a forbid behind a stricter one, and one of what nobody may anyway', () => {
    const found = remarks(
      `
@id("weaker") forbid (principal is Person, action in Action::"destructive", resource) unless { context.approvals.operator >= 1 };
@id("nobody") forbid (principal is Automation, action in Action::"destructive", resource);
`,
      'strict',
    );
    expect(found['weaker']).toBe('2: forbids only what is forbidden anyway; the answers come from strict.destructive');
    expect(found['nobody']).toBe('3: forbids only what nobody is permitted anyway');
  });

  test('conditions that no question meets', () => {
    expect(
      remarks(
        '@id("never") forbid (principal, action in Action::"changes", resource) when { context.minuteOfDay >= 1320 && context.minuteOfDay < 360 };',
      )['never'],
    ).toContain('no question was found that it applies to');
  });

  test('names that the config does not know, so that nothing is protected', () => {
    const found = remarks(`
@id("cluster") forbid (principal, action in Action::"changes", resource in Cluster::"hoem");
@id("attribute") forbid (principal, action in Action::"changes", resource is Guest) when { resource.cluster == "hoem" };
@id("guest") forbid (principal, action in Action::"changes", resource == Guest::"hoem/104");
@id("effect") forbid (principal, action in Action::"changes", resource) when { context.effects.contains("delete") };
@id("person") forbid (principal == Person::"alcie", action in Action::"changes", resource);
@id("schedule") forbid (principal == Automation::"key-drfit", action == Action::"ct.start", resource);
`);
    for (const id of ['cluster', 'attribute', 'guest'])
      expect(found[id]).toContain('names the cluster hoem, but there is only home');
    expect(found['effect']).toContain('names the effect delete, but there is only interrupts, deletes');
    expect(found['person']).toContain('names the person alcie, but there is only alice, carl');
    expect(found['schedule']).toContain('names the automation key-drfit');
  });

  test('more approvals than are ever counted', () => {
    const found = remarks(`
@id("role") forbid (principal, action in Action::"changes", resource) unless { context.approvals.admin >= 10 };
@id("people") forbid (principal, action == Action::"ct.start", resource is Guest)
when { resource.tags.contains("db") && context.approvers < 12 };
`);
    for (const id of ['role', 'people'])
      expect(found[id]).toContain('no approvals lift it: it wants more than 9, and no more are ever counted');
  });

  test('permits without limits', () => {
    const found = remarks(`
@id("all") permit (principal, action, resource);
@id("everything") permit (principal in Role::"sre", action in Action::"changes", resource);
@id("hello") permit (principal, action == Action::"help", resource);
`);
    expect(found['all']).toContain('to everybody, also to people without any role');
    expect(found['everything']).toContain('permits every change to everything');
    expect(found['hello']).not.toContain('everybody');
  });
});

const [START, DESTROY] = [only('ct.start'), only('ct.destroy')];
const BOTH = 'action in [Action::"ct.start", Action::"ct.destroy"]';
const myPermit = permit('when { true }', BOTH);
const myForbid = forbid('', BOTH);

// biome-ignore format: this is a table
test.each<[string, string, Record<string, string>, RegExp?]>([
  ['a permit that others give or forbid only in part', permit('when { true }'), { a: permit('', START), f: forbid('', DESTROY) }],
  ['a permit that two others give together', myPermit, { a: permit('', START), b: permit('', DESTROY) }, /^changes no answer; the answers come from (a, b|b, a)$/],
  ['a permit that is always forbidden', myPermit, { a: permit('', START), f: forbid() }, /^changes no answer; the answers come from f$/],
  ['a forbid that another gives only in part', myForbid, { a: permit(), f: forbid('', START) }],
  ['a forbid behind another', myForbid, { a: permit(), f: forbid(), g: forbid('', START) }, /^forbids only what is forbidden anyway; the answers come from f$/],
  ['a forbid of what has no permit', myForbid, { f: forbid('', START) }, /^forbids only what nobody is permitted anyway$/],
  ['a forbid that never applies', forbid('when { context.weekday > 7 }'), { a: permit() }, /^no question was found/],
])('%s changes an answer or gets a remark', (_, mine, others, remark) => {
  const said = lint(smallPolicies({ ...others, mine }), {}).map(({ says }) => says);
  expect(said).toEqual(remark ? [expect.stringMatching(remark)] : []);
});

test.each([60, 300])('a policy with %d alternatives is checked like any other', (count) => {
  const vmids = Array.from({ length: count }, (_, n) => `resource.vmid == ${100 + n}`).join(' || ');
  const rule = (id: string) =>
    `@id("${id}") @says("${'('.repeat(200)}") forbid (principal is Person, action == Action::"ct.start", resource is Guest) when { ${vmids} };`;
  const remarksOn = (text: string) =>
    lintPolicies({ preset: 'team', roles: {}, actions: someActions, siteDir: site({ 'rules.cedar': text }) });
  expect(remarksOn(rule('long'))).toEqual([]);
  const all = '@id("all") forbid (principal is Person, action == Action::"ct.start", resource);';
  expect(remarksOn(rule('long') + all)).toMatchObject([{ policy: 'long', says: expect.stringContaining('from all') }]);
});
