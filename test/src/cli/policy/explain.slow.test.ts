import { describe, expect, test } from 'vitest';
import { commands } from '../../../../handlers/index.ts';
import { expandRoles } from '../../../../policies/index.ts';
import { roleTable } from '../../../../src/access/people.ts';
import { loadJudge } from '../../../../src/app.ts';
import { type AssumedCircumstances, policyExplanationLines } from '../../../../src/cli/policy/explain.ts';
import { configSchema } from '../../../../src/config/schema.ts';
import { failureNow } from '../../../support/fakes/failures.ts';
import { site } from '../../../support/fakes/policy-questions.ts';

function explained(command: string, imagined: AssumedCircumstances = {}, more: Record<string, unknown> = {}): string {
  return policyExplanationLines({ ...explaining(more), command, imagined }).join('\n');
}

function explaining(more: Record<string, unknown> = {}) {
  const config = configSchema.parse({
    clusters: { home: { urls: ['https://192.0.2.11:8006'], token: 'bascule@pve!watch=secret' } },
    people: { alice: { roles: ['admin'] }, vera: { roles: ['viewer'] } },
    ...more,
  });
  const roles = expandRoles(roleTable(config));
  return { config, judge: loadJudge(config), roles, commands, now: 0 };
}

describe('bascule policy explain', () => {
  test('tells for each role who may, with whose yes, and by which policy', () => {
    const text = explained('ct destroy', {}, { policy: { preset: 'strict' } });
    expect(text).toMatch(/^ct destroy \(destructive\) in cluster home, for a guest without tags:$/m);
    expect(text).toMatch(/^ {2}viewer: no: No policy permits ct\.destroy for role viewer/m);
    expect(text).toMatch(
      /^ {2}admin: needs confirmation by admin, typing the target's name or number; 2 approvals from operator; each with a second factor \[.*strict\.destructive/m,
    );
  });

  test('tells for one person, and what a look, a request and read-only mode change', () => {
    expect(explained('quorum', { person: 'vera' })).toMatch(/^ {2}vera: yes \[/m);
    expect(explained('ct start', { person: 'alice' })).toContain('alice: needs confirmation by alice');
    expect(explained('run cancel', { person: 'alice' })).toMatch(/^ {2}alice: yes \[/m);
    expect(explained('run cancel', { person: 'vera' })).toMatch(/^ {2}vera: no: /m);
    expect(explained('ct start', { person: 'alice' }, { readonly: true })).toContain(
      'alice: no: The bot is in read-only',
    );
  });

  test('--tag shows the effect of a policy for guests with that tag', () => {
    const rule =
      '@id("site.prod") forbid (principal, action in Action::"changes", resource is Guest) when { resource.tags.contains("prod") };';
    const parts = { ...explaining({ policy: { directory: site({ 'prod.cedar': rule }) } }), command: 'ct stop' };
    const withTag = (tag: string) => policyExplanationLines({ ...parts, imagined: { tag: [tag] } }).join();
    expect(['prod', 'dev'].filter((tag) => withTag(tag).includes('site.prod'))).toEqual(['prod']);
  });

  test('every command can be explained', () => {
    const parts = explaining();
    for (const { name: command } of commands)
      expect(policyExplanationLines({ ...parts, command, imagined: {} }).join('\n'), command).not.toContain(
        'could not be asked',
      );
  });

  test('what is not there is refused with what there is', () => {
    expect(failureNow(() => explained('ct stp')).why).toBe('there is no command ct stp');
    expect(failureNow(() => explained('ct stop', { person: 'bob' })).next).toBe('its people: alice, vera');
    expect(failureNow(() => explained('ct stop', { person: 'constructor' })).next).toBe('its people: alice, vera');
    expect(failureNow(() => explained('ct stop', { cluster: 'away' })).next).toBe('its clusters: home');
  });
});
