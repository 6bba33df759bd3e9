import { expect, test } from 'vitest';
import { clusterWith, openConfigFolder, TOKEN } from './sample-configs.ts';

const clean = `${clusterWith("token: '${env:T}'", `channels: ["C0123456789", 'C0123456780']`, "digest: { at: '07:30' }")}people:
  ann: { name: "Ann O'Neil", slack: 'U0123456789' }
`;

test.each([
  ['English quotes', clean.replace(/"(.*?)"/g, '“$1”').replace(/(?<![A-Z])'(.*?)'/g, '‘$1’')],
  ['German quotes', clean.replace(/"(.*?)"/g, '„$1“')],
  ['French quotes', clean.replace(/"(.*?)"/g, '«$1»')],
  ['one quote of a pair retyped', clean.replace(/"(.*?)"/g, '“$1"')],
  ['a Markdown fence', `\`\`\`yaml\n${clean}\`\`\`\n`],
  ['a fence, on Windows', `\uFEFF~~~\n${clean}~~~\n`.replaceAll('\n', '\r\n')],
])('a config with %s is read as the clean one', (_, pasted) => {
  const { read } = openConfigFolder();
  expect(pasted).not.toBe(clean);
  expect(read(pasted, {}, { T: TOKEN })).toEqual(read(clean, {}, { T: TOKEN }));
});

test('curly quotes within a text stay', () => {
  const { read } = openConfigFolder();
  const people = 'people:\n  ann: { name: "Ann, “the boss”, Lee" }\n  bo:\n    name: Bo O’Neil\n';
  const { config } = read(clusterWith('token: x') + people);
  expect(Object.values(config.people).map(({ name }) => name)).toEqual(['Ann, “the boss”, Lee', 'Bo O’Neil']);
});
