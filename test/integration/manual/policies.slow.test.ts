import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { commands } from '../../../handlers/index.ts';
import { BUILT_IN_ACTIONS, expandRoles, lintPolicies } from '../../../policies/index.ts';
import { roleTable } from '../../../src/access/people.ts';
import { loadJudge, policyOptions } from '../../../src/app.ts';
import { testPolicies } from '../../../src/cli/policy/cases.ts';
import { configSchema } from '../../../src/config/schema.ts';
import type { PolicyCircumstances } from '../../../src/core/people/policy.ts';
import { describePolicyNeed } from '../../../src/core/people/policy.ts';
import { ask, judge, request, robotoff, site, tuesday, votesOf } from '../../support/fakes/policy-questions.ts';

const readme = readFileSync(new URL('../../../docs/reference/policies.md', import.meta.url), 'utf8');
const yaml = /```yaml\n([\s\S]*?)```/.exec(readme)![1]!;
const examples = [...readme.matchAll(/```cedar\n([\s\S]*?)```/g)].map(([, text]) => text!);

describe('docs/reference/policies.md', () => {
  test('names every built-in action and every circumstance', () => {
    const missing = [...BUILT_IN_ACTIONS.map(({ action }) => action), ...Object.keys(tuesday)].filter(
      (name) => !readme.includes(`\`${name}\``),
    );
    expect(missing).toEqual([]);
  });

  test.each([
    ['ovh', 'home'],
    ['home', 'ovh'],
  ])('shows fifteen policies that load, change something, and pass the tests it shows, with %s first', (...names) => {
    expect(examples).toHaveLength(15);
    const directory = site(Object.fromEntries(examples.map((text, i) => [`${i}.cedar`, text])));
    const config = configSchema.parse({
      slack: { botToken: 'x', appToken: 'x' },
      clusters: Object.fromEntries(names.map((name) => [name, { urls: ['https://192.0.2.1:8006'], token: 'x' }])),
      people: { alice: { roles: ['admin'] } },
      roles: {
        sre: { includes: ['operator'] },
        shop: { includes: ['operator'] },
        dba: {},
        dev: { includes: ['viewer'] },
      },
      policy: { directory },
    });
    const roles = expandRoles(roleTable(config));
    const tested = testPolicies(yaml, 'policies.md', { config, judge: loadJudge(config), roles, commands });
    expect(tested.filter(({ wrong }) => wrong !== undefined)).toEqual([]);
    expect(tested).toHaveLength(16);
    expect(lintPolicies(policyOptions(config))).toEqual([]);
  });

  test('has three policies that do what it says of them, to the minute', () => {
    const siteDir = site(Object.fromEntries(examples.slice(0, 3).map((text, i) => [`${i}.cedar`, text])));
    const { decide } = bound(siteDir);

    const one = { approvals: { operator: 1, sre: 1 }, approvers: 1 };
    expect(decide(ask('olga', 'ct.create', robotoff, one)).needs.map((need) => describePolicyNeed(need))).toEqual([
      '1 of 2 approvals from sre',
    ]);
    expect(decide(ask('olga', 'ct.create', { ...robotoff, tags: [] }, one)).answer).toBe('allowed');

    const quiet = { ...robotoff, tags: [] };
    const hours = (over: Partial<PolicyCircumstances>) =>
      decide(ask('ada', 'ct.destroy', quiet, { ...votesOf(1), typed: true, ...over }));
    expect(hours({ weekday: 5, minuteOfDay: 16 * 60 + 59 }).answer).toBe('allowed');
    expect(hours({ weekday: 5, minuteOfDay: 17 * 60 }).why).toBe(
      'Destroying is possible Monday to Friday from 9:00 to 17:00.',
    );
    expect(hours({ weekday: 6 }).answer).toBe('denied');

    const home = { ...quiet, cluster: 'home' };
    expect(decide(ask('olga', 'ct.start', home, { confirmed: true })).policies).toEqual(['site.home-has-a-channel']);
    expect(decide(ask('olga', 'ct.start', home, { confirmed: true, channel: 'C0HOME' })).answer).toBe('allowed');
    expect(decide(ask('otto', 'approve', request({ cluster: 'home' }))).answer).toBe('denied');
    expect(decide(ask('otto', 'approve', request({ cluster: 'ovh' }))).answer).toBe('allowed');
    expect(decide(ask('otto', 'deny', request({ cluster: 'home' }))).answer).toBe('allowed');
  });

  test('is right that a permit for some guests has to let the first question pass', () => {
    const roles = { dev: { includes: ['viewer'] } };
    const permit = (when: string) =>
      judge({
        roles,
        siteDir: site({
          'dev.cedar': `@id("site.dev") permit (principal in Role::"dev", action == Action::"ct.start", resource) when { ${when} };`,
        }),
      });
    const dev = { id: 'dana', roles: ['dev'] };
    const first = { ...ask('dana', 'ct.start', { type: 'Cluster', cluster: 'ovh' }, { early: true }), person: dev };
    const guests = (tags: string[]) => ({ ...ask('dana', 'ct.start', { ...robotoff, tags }), person: dev });
    const narrow = 'resource is Guest && resource.tags.contains("dev")';
    expect(permit(narrow).decide(first).answer).toBe('denied');
    expect(permit(`context.early || (${narrow})`).decide(first).answer).toBe('allowed');
    expect(permit(`context.early || (${narrow})`).decide(guests(['dev'])).needs).toEqual([{ kind: 'confirmation' }]);
    expect(permit(`context.early || (${narrow})`).decide(guests(['prod'])).answer).toBe('denied');
  });
});

function bound(siteDir: string) {
  const one = judge({ siteDir, roles: { sre: {} } });
  return { decide: one.decide.bind(one) };
}
