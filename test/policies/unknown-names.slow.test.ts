import { expect, test, vi } from 'vitest';
import { commands } from '../../handlers/index.ts';
import { lintPolicies, loadPolicies } from '../../policies/index.ts';
import { remarksOnUnknownNames } from '../../policies/unknown-names.ts';
import { site } from '../support/fakes/policy-questions.ts';
import { parse } from './parsed-policies.ts';

test('a misspelt danger in a site policy gets a remark from the check, and a warning at the start', () => {
  const siteDir = site({
    'site.cedar': `@id("site.backup-first") forbid (principal, action == Action::"ct.destroy", resource)
    when { context.riskCodes.containsAny(["prod-tag", "no-recent-backups"]) };`,
  });
  const options = { preset: 'team', roles: {}, actions: commands, siteDir } as const;
  const says = 'names the danger no-recent-backups, which no plan has: the nearest code is no-recent-backup';
  expect(lintPolicies(options)).toMatchObject([{ policy: 'site.backup-first', says }]);
  const warn = vi.fn();
  loadPolicies(options, { warn });
  expect(warn.mock.calls).toMatchObject([[{ line: 1 }, `the policy site.backup-first ${says}`]]);
});

test.each([
  ['resource in Cluster::"off" || principal == Person::"al" || resource.cluster == "off"', []],
  ['resource in Cluster::"lab" || resource.cluster == "lab"', [/cluster lab, but there is only off$/]],
  ['resource.cluster == "lab"', [/cluster lab/]],
  ['resource == Guest::"a/103" || resource in Node::"b/ovh1"', [/cluster a,/, /cluster b,/]],
  ['principal == Person::"ben" || principal == Person::"slack:U1"', [/person ben/]],
  ['principal == Automation::"nightly"', [/automation nightly, but there is none$/]],
  ['context.effects.containsAny(["interrupts", "explodes"])', [/effect explodes/]],
])('the unknown names in %s', (condition, remarks) => {
  const found = remarksOnUnknownNames(parse(condition), { Cluster: ['off'], Person: ['al'], Automation: [] });
  expect(found).toEqual(remarks.map((remark) => expect.stringMatching(remark)));
});
