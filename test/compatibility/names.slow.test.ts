import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { commands, schedules } from '../../handlers/index.ts';
import { expandRoles, loadPolicies } from '../../policies/index.ts';
import { actionGroupsOf } from '../../policies/schema.ts';
import { roleTable } from '../../src/access/people.ts';
import { loadJudge, policyOptions } from '../../src/app.ts';
import { testPolicies } from '../../src/cli/policy/cases.ts';
import { configSchema } from '../../src/config/schema.ts';
import { makeSqlite } from './upgraded-world.ts';

const released = (file: string) => readFileSync(join(import.meta.dirname, file), 'utf8');
const names = parse(released('names.yaml'));

const folder = mkdtempSync(join(tmpdir(), 'bascule-released-'));
afterAll(() => rmSync(folder, { recursive: true }));
const written = (name: string, text: string): string => {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
};
const bascule = (...words: string[]) =>
  execFileSync(process.execPath, ['src/main.ts', ...words], { encoding: 'utf8', maxBuffer: 1e8 });

describe('at a terminal', () => {
  test('replay --json prints the same names', () => {
    const file = written('webhook.json', JSON.stringify(names.replay.recording));
    expect(JSON.parse(bascule('replay', file, '--json'))).toMatchObject(names.replay.prints);
  });

  test('audit export prints the same names, as audit verify reads them', () => {
    makeSqlite(join(folder, 'store.sqlite'), join(import.meta.dirname, 'store-7/store.sql'));
    const config = written('bascule.yaml', 'clusters: {}\nstore: { file: store.sqlite }\n');
    const lines = bascule('audit', 'export', '--config', config);
    for (const line of lines.trim().split('\n')) expect(Object.keys(JSON.parse(line))).toEqual(names.audit);
    const verified = bascule('audit', 'verify', '--config', config, '--file', written('audit.jsonl', lines));
    expect(verified).toContain(`Audit OK: ${lines.trim().split('\n').length} records`);
  });
});

describe('policies of a site', () => {
  const config = configSchema.parse({
    slack: { botToken: 'x', appToken: 'x' },
    clusters: { home: { urls: ['https://192.0.2.1:8006'], token: 'x' } },
    people: { alice: { roles: ['admin'] } },
    roles: { sre: { includes: ['operator'] }, dba: {}, dev: { includes: ['viewer'] } },
    policy: { directory: folder },
  });

  /** A condition that names everything there is, and is valid only where all of it has its type. */
  const all = (of: string, attributes: object): string =>
    Object.entries(attributes)
      .map(([name, type]) => {
        const one = `${of}.${name.replace('?', '')}`;
        if (typeof type === 'object') return all(one, type);
        const uses = { String: `${one} == ""`, Long: `${one} == 1`, Boolean: one, Set: `${one}.contains("")` }[
          type as string
        ];
        return name.endsWith('?') ? `(${of} has ${name.slice(0, -1)} && ${uses})` : uses;
      })
      .join(' && ');

  test('may name every action, group, entity and circumstance', () => {
    const rules = [
      ...Object.entries<string>(names.actions).map(([action, about]) => {
        const on = about.split(' on ')[1]?.split(' ')[0] ?? 'Guest';
        return `(principal, action == Action::"${action}", resource is ${on}) when { ${all('context', names.context)} }`;
      }),
      ...names.groups.map((group: string) => `(principal, action in Action::"${group}", resource)`),
      ...['Cluster', 'Node', 'Guest', 'Request'].map(
        (type) => `(principal, action, resource is ${type}) when { ${all('resource', names.entities[type])} }`,
      ),
      ...names.schedules.map((name: string) => `(principal == Automation::"${name}", action, resource)`),
      '(principal is Person, action, resource is Bot) when { principal.id == "" && principal in Role::"admin" }',
    ];
    written('all.cedar', rules.map((rule, i) => `@id("site.${i}") forbid ${rule};`).join('\n'));
    expect(() => loadPolicies(policyOptions(config))).not.toThrow();
    rmSync(join(folder, 'all.cedar'));
  });

  test('find every action in its group, and every schedule by its name', () => {
    const risks = new Map<string, string>(commands.map(({ action, risk }) => [action, actionGroupsOf(risk)[0]!]));
    for (const [action, about] of Object.entries<string>(names.actions))
      expect(risks.get(action) ?? about.split(' ')[0], action).toBe(about.split(' ')[0]);
    expect(schedules.map(({ name }) => name)).toEqual(expect.arrayContaining(names.schedules));
  });

  test('pass the tests that a team wrote for them', () => {
    written('site.cedar', released('site.cedar'));
    const parts = { config, judge: loadJudge(config), roles: expandRoles(roleTable(config)), commands };
    const tested = testPolicies(released('site.test.yaml'), 'site.test.yaml', parts);
    expect(tested.filter(({ wrong }) => wrong !== undefined)).toEqual([]);
  });
});
