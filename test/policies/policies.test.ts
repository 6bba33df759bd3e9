import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { BUILT_IN_ACTIONS } from '../../policies/index.ts';
import { shippedPolicyFiles } from '../../policies/read.ts';
import { splitPolicies } from '../../policies/split.ts';
import { describePolicyNeed, type PolicyVerdict } from '../../src/core/people/policy.ts';
import { ask, asksItself, judge, site, votesOf } from '../support/fakes/policy-questions.ts';

describe('the shipped policies', () => {
  const everything = ['team', 'strict', 'solo', 'lead'].flatMap((preset) => shippedPolicyFiles(preset));
  const sources = new Map([...new Set(everything)].map((file) => [file, readFileSync(file, 'utf8')]));

  test('each has a comment in plain words right above its name', () => {
    for (const [file, source] of sources) {
      const lines = source.split('\n');
      for (const { line } of splitPolicies(file, source)) {
        expect(lines[line - 1], `${file}:${line}`).toMatch(/^@id\("/);
        expect(lines[line - 2], `${file}:${line}`).toMatch(/^\/\/ [A-Z].*\.$/);
      }
    }
  });

  test('load with nothing but the built-in actions', () => {
    for (const preset of ['team', 'strict', 'solo', 'lead'] as const)
      expect(() => judge({ preset, actions: [] })).not.toThrow();
    expect(BUILT_IN_ACTIONS.map(({ action }) => action)).toContain('withdraw');
  });
});

const cluster = { type: 'Cluster', cluster: 'ovh' } as const;
const lines = ({ needs }: PolicyVerdict) => needs.map((need) => describePolicyNeed(need));

test('a site that wants both an approval and a proof gets both, and says so', () => {
  const rule =
    '@id("site.both") forbid (principal, action == Action::"person.add", resource) unless { context.proven };';
  const more =
    '@id("site.more") forbid (principal, action == Action::"person.add", resource) unless { context.approvals.admin >= 1 };';
  const both = judge({ siteDir: site({ 'both.cedar': rule + more }) });
  const verdict = both.decide(ask('olga', 'person.add', cluster));
  expect(lines(verdict)).toEqual([
    '0 of 1 approval from admin',
    'the proof of the requester, by a signature, that the account is theirs',
  ]);
  expect(both.decide(ask('olga', 'person.add', cluster, { ...votesOf(1, 'admin'), proven: true })).answer).toBe(
    'allowed',
  );
});

test('a rule of the site binds schedules too, unless it says that it is for people', () => {
  const rule = (who: string) =>
    judge({
      siteDir: site({
        'prod.cedar': `@id("site.prod") forbid (${who}, action in Action::"changes", resource is Guest) when { resource.tags.contains("prod") } unless { context.approvals.operator >= 1 };`,
      }),
    });
  const asked = asksItself('snapshots', 'snapshot.keep');
  expect(lines(rule('principal').decide(asked))).toEqual(['0 of 1 approval from operator']);
  expect(rule('principal is Person').decide(asked).answer).toBe('allowed');
});
