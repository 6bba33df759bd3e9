import { readFileSync } from 'node:fs';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { withSetting } from '../../../../src/cli/init/yaml-text.ts';

/** `bascule init` adds to configs that people have written by hand. */

const CONFIG = `# ours since 2024
slack:   # the bot of the team
  botToken: "\${env:SLACK_BOT_TOKEN}"
  appToken: \${env:SLACK_APP_TOKEN}

clusters:
  home: # upstairs
    urls: [https://192.0.2.11:8006]
    alerts:
      - slack: C0123456789   # ops
      # - slack: C0000000000
people: { alice: { slack: U0123456789, roles: [admin] } }
readonly: true   # until January
`;

/** Lines that were added or changed, each with its sign. */
function difference(before: string, after: string): string[] {
  const old = before.split('\n');
  const now = after.split('\n');
  return [
    ...old.filter((line) => !now.includes(line)).map((line) => `-${line}`),
    ...now.filter((line) => !old.includes(line)).map((line) => `+${line}`),
  ];
}

test('init adds a setting as one new line, and keeps the comments and every other byte of the config', () => {
  const after = withSetting(CONFIG, ['clusters', 'home', 'token'], '${env:PVE_TOKEN}');
  expect(difference(CONFIG, after)).toEqual(['+    token: ${env:PVE_TOKEN}']);
  expect(parse(after).clusters.home.token).toBe('${env:PVE_TOKEN}');
});

test('a value is changed where it stands, with its comment behind it', () => {
  const after = withSetting(CONFIG, ['readonly'], false);
  expect(difference(CONFIG, after)).toEqual([
    '-readonly: true   # until January',
    '+readonly: false   # until January',
  ]);
});

test('a list grows, with the comments in it', () => {
  const after = withSetting(CONFIG, ['clusters', 'home', 'alerts'], [{ slack: 'C0123456789' }, { slack: 'C9' }]);
  expect(difference(CONFIG, after)).toEqual(['+      - { slack: C9 }']);
  const urls = ['https://192.0.2.11:8006', 'https://192.0.2.12:8006'];
  expect(withSetting(CONFIG, ['clusters', 'home', 'urls'], urls)).toContain(`urls: [${urls.join(', ')}]\n`);
});

test('between braces a variable gets the quotes that YAML needs there', () => {
  const after = withSetting(CONFIG, ['people', 'bob'], { slack: 'U2', github: '${env:LOGIN}' });
  expect(parse(after).people.bob).toEqual({ slack: 'U2', github: '${env:LOGIN}' });
});

test('people who stood on one line get a line each, and the comment stays', () => {
  const before = 'people: { alice: { slack: U1, roles: [ admin ] } } # us\nreadonly: true\n';
  expect(withSetting(before, ['people', 'bob'], { name: 'Bob', roles: ['viewer'] })).toBe(
    'people: # us\n  alice: { slack: U1, roles: [ admin ] }\n  bob: { name: Bob, roles: [viewer] }\nreadonly: true\n',
  );
  expect(withSetting('', ['people', 'al'], { roles: ['admin'] })).toBe('people:\n  al: { roles: [admin] }\n');
});

test('a setting is removed with its lines, or from between braces', () => {
  const after = withSetting(CONFIG, ['clusters', 'home', 'urls'], undefined);
  expect(difference(CONFIG, after)).toEqual(['-    urls: [https://192.0.2.11:8006]']);
  expect(withSetting('a:\n  b:\n    - 1\n    - 2\n  c: 3\n', ['a', 'b'], undefined)).toBe('a:\n  c: 3\n');
  expect(withSetting('a: { b: 1, c: 2 }\n', ['a', 'b'], undefined)).toBe('a: { c: 2 }\n');
  expect(withSetting('a: { b: 1, c: 2 }\n', ['a', 'c'], undefined)).toBe('a: { b: 1 }\n');
});

test('a list with a line for each entry is replaced by such a list', () => {
  expect(withSetting('a:\n  - 1\n  - 2\nb: 3\n', ['a'], [4, 5])).toBe('a:\n  - 4\n  - 5\nb: 3\n');
});

test('a number that is a name keeps its digits', () => {
  const after = withSetting(CONFIG, ['discord'], { botToken: '${env:D}', guild: '123456789012345678' });
  expect(parse(after).discord.guild).toBe('123456789012345678');
});

test('a key with nothing behind it is filled, also with a comment there', () => {
  const after = withSetting('clusters: # soon\nreadonly: true\n', ['clusters', 'home', 'zone'], 'UTC');
  expect(after).toBe('clusters: # soon\n  home: { zone: UTC }\nreadonly: true\n');
});

test('a file of Windows keeps its line ends, and one without a last line end gets one', () => {
  expect(withSetting('a: 1\r\nb: 2', ['c'], 3)).toBe('a: 1\r\nb: 2\r\nc: 3\r\n');
});

test('what only a person can change is refused, with the line to write', () => {
  const text = 'base: &base { zone: UTC }\nclusters:\n  home: *base\n';
  expect(() => withSetting(text, ['clusters', 'home', 'readonly'], true)).toThrow(
    expect.objectContaining({ failure: expect.objectContaining({ next: expect.stringContaining('readonly: true') }) }),
  );
});

test('whatever is set in the example config, all its lines stay in their order', () => {
  const example = readFileSync(new URL('../../../../bascule.example.yaml', import.meta.url), 'utf8');
  const key = fc.constantFrom('slack', 'clusters', 'home', 'people', 'alice', 'pbs', 'vault', 'x');
  const value = fc.oneof(
    fc.string(),
    fc.boolean(),
    fc.constant('${env:A_B}'),
    fc.array(fc.constantFrom('a b', '#c', '1: 2', '', 'null')),
    fc.dictionary(fc.constantFrom('k', 'l', 'x'), fc.constantFrom('a', ' b', 'c: d', '- e')),
  );
  let changed = 0;
  fc.assert(
    fc.property(fc.uniqueArray(key, { minLength: 2, maxLength: 4 }), value, (path, wanted) => {
      const isNew = path.reduce<unknown>((inner, name) => (inner as Record<string, unknown>)?.[name], parse(example));
      fc.pre(isNew === undefined);
      let after: string;
      try {
        after = withSetting(example, path, wanted);
      } catch {
        // A path through what is no map, such as a name below a token.
        return;
      }
      changed++;
      expect(path.reduce((inner, name) => inner[name], parse(after))).toEqual(wanted);
      const now = after.split('\n');
      let from = 0;
      // A setting between braces is written into their line.
      const takesIt = (line: string) => path.some((name) => line.includes(`${name}: {`));
      for (const line of example.split('\n').filter((line) => !takesIt(line))) {
        from = now.indexOf(line, from) + 1;
        expect(from, line).toBeGreaterThan(0);
      }
    }),
    { numRuns: 60 },
  );
  expect(changed).toBeGreaterThan(20);
});
