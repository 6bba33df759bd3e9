import { describe, expect, test } from 'vitest';
import { ask, judge, robotoff, site } from '../support/fakes/policy-questions.ts';

describe('a site tightens, and never loosens, the preset', () => {
  test('a site’s permit lets more people ask for a change, but never with fewer approvals', () => {
    const folder = site({ 'wide.cedar': '@id("site.wide") permit (principal, action, resource);' });
    const verdict = judge({ siteDir: folder }).decide(
      ask('nobody', 'ct.destroy', robotoff, { confirmed: true, typed: true }),
    );
    expect(verdict.needs).toEqual([{ kind: 'approvals', role: 'operator', have: 0, need: 1 }]);
  });

  test('files that are not policies are left alone, and two loads of one folder answer alike', () => {
    const folder = site({
      'README.md': 'not cedar (',
      'x.cedar': '@id("site.x") forbid (principal, action in Action::"read", resource);',
    });
    expect(judge({ siteDir: folder }).allows(ask('ada', 'ct.list'))).toBe(false);
    expect(judge({ siteDir: folder }).allows(ask('ada', 'ct.list'))).toBe(false);
    expect(judge().allows(ask('ada', 'ct.list'))).toBe(true);
  });
});
