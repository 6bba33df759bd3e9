import { expect, test } from 'vitest';
import { clusterWith, openConfigFolder, PLAIN_CONFIG, saidOf, wrong } from './sample-configs.ts';

// biome-ignore format: this is a table
test.each<[string, string[], string[]]>([
  ['tabs', ['clusters:', '\thome: 1'], ['2:1: Tabs are not allowed as indentation']],
  ['a key twice', ['clusters: {}', 'clusters: {}'], ['2:1: Map keys must be unique']],
  ['a second document', ['clusters: {}', '---', 'a: 1'], ['2:1: a second document begins here (---); the config must be one document']],
  ['an alias of nothing', ['clusters: *homes'], ['1:11: there is no anchor (&name) for this alias (*name)']],
])('the line and the mistake are named for %s', (_, lines, says) => {
  expect(wrong(...lines)).toEqual(says);
});

test('words that were copied along below the fence are named', () => {
  const { refusalOf } = openConfigFolder();
  expect(refusalOf(`\`\`\`\n${clusterWith('token: x')}\`\`\`\nGood luck\n`)).toMatch(/^7:1: this line is no setting/);
});

test('one fault of a line is told once, in words for it', () => {
  expect(saidOf(`\`\`\`yaml title=bascule\n${PLAIN_CONFIG}`)).toMatch(
    /^refused: \S+:1:1: this line belongs to the page [^\n]+: delete it$/m,
  );
  expect(saidOf('clusters:\n\thome: { urls: [https://a] }\n')).toMatch(
    /^refused: \S+:2:1: Tabs are not allowed[^\n]*$/,
  );
});
