import { expect, test } from 'vitest';
import { printConfigSchema } from '../../../src/cli/config-schema.ts';
import { outputOf } from './command-line.ts';

test('config schema prints a JSON Schema without keywords that a strict editor refuses', async () => {
  const { said } = await outputOf(printConfigSchema, {});
  expect(JSON.parse(said)).toHaveProperty('properties.clusters');
  expect(said).not.toContain('"x-');
});
