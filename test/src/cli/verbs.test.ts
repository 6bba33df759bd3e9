import { expect, test } from 'vitest';
import { readArguments } from '../../../src/cli/arguments.ts';
import { CLI_VERBS } from '../../../src/cli/verbs.ts';

test('every example in the help can be typed', () => {
  const examples = [...CLI_VERBS.values()].flatMap((verb) => verb.examples);
  expect(examples.length).toBeGreaterThan(15);
  for (const example of examples) {
    const words = example
      .split(/ [|>] /)[0]!
      .match(/'[^']*'|"[^"]*"|\S+/g)!
      .map((word) => word.replaceAll(/^['"]|['"]$/g, ''));
    expect(() => readArguments(words.slice(1)), example).not.toThrow();
  }
});
