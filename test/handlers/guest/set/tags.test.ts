import { describe, expect, test } from 'vitest';
import { riskOfPlan } from '../../../../src/core/changes/risk.ts';
import { expectPlan, type Row, typed } from '../../../support/commands/command-cases.ts';
import { all } from '../../../support/commands/scenario.ts';
import { plan, refusal, sent, setting, usual, worldWith } from './cases.ts';

const tags = (old: string, edit: string) => all(setting('tags', old), typed({ tags: edit }));

// biome-ignore format: this is a table
test.each<Row>([
  ['keeps the order of tags, and shows them sorted', { sent: [{ tags: 'z;y;x;a' }], preview: { details: [/: a, x, y, z$/] } }, tags('z, y x;', 'a')],
  ['says that no tag is left', { facts: [/none$/], result: { lines: [/removed: a$/] } }, tags('a', '-a')],
  ['swaps one tag for another', { intent: { tags: { added: ['b'], removed: ['a'] } } }, tags('a', 'b,-a')],
  ['offers the tags that can be removed', { refused: 'not-found', next: /a, b$/ }, tags('a;b', '-c')],
  ['says so if there are none', { refused: 'not-found', next: /no tags/ }, tags('', '-c')],
  ['asks for the reason of an exception', { refused: 'bad-input', next: /reason:…/ }, tags('', 'except-swap')],
])('set %s', (_name, expected, ...given) => expectPlan('set', expected, usual, ...given));

describe('tags', () => {
  test.each<[string, string[], object]>([
    ['Db', ['web'], { tags: 'web;db' }],
    ['+a, -web; b', ['web', 'x'], { tags: 'x;a;b' }],
    ['–web', ['web'], { delete: 'tags' }],
    ['db', ['Web'], { tags: 'web;db' }],
    ['none', ['except-swap', 'web'], { tags: 'except-swap' }],
  ])('set adds tags and removes those with a minus sign, as routine: %s on %j sends %j', async (tags, old, params) => {
    const made = await plan({ tags }, worldWith({ tags: old }));
    expect([sent(made), riskOfPlan('routine', made)]).toEqual([[params], 'routine']);
  });

  test('keep their case where the datacenter does', async () => {
    const world = worldWith({ tags: ['Web', 'Old'] }, { tagRules: { isCaseSensitive: true } });
    expect(sent(await plan({ tags: 'Db,-old' }, world))).toEqual([{ tags: 'Web;Db' }]);
  });

  test.each([
    ['a/b', 'cannot be a tag'],
    ['a,-A', 'both added and removed'],
    ['none,a', 'stands alone'],
  ])('%s is not read: %s', (tags, problem) => expect(plan({ tags })).rejects.toThrow(problem));

  test('that are mistyped, mark an exception or are reserved by Proxmox are refused', async () => {
    const tagRules = { registered: ['paid'], allowed: ['web', 'db'] };
    const world = worldWith({ tags: ['except-swap', 'paid', 'web'] }, { tagRules });
    const words = async (tags: string) => JSON.stringify(await refusal({ tags }, world));
    expect(await words('-wbe')).toContain('The guest has no tag wbe');
    expect(await words('except-onboot')).toContain('rules except vmid:103 rule:onboot');
    expect(await words('-except-swap')).toContain('rules enforce vmid:103 rule:swap');
    expect(await words('-paid')).toContain('Registered Tags');
    expect(await words('other')).toContain('User Tag Access');
    expect(sent(await plan({ tags: 'db' }, world))).toEqual([{ tags: 'except-swap;paid;web;db' }]);
    world.permissions['/']!.push('Sys.Modify');
    expect(sent(await plan({ tags: '-paid' }, world))).toEqual([{ tags: 'except-swap;web' }]);
  });
});
